/** Tries the unit's drop-ins, and trainers that import NumPy, on a server with bubblewrap and Python. */
import assert from "node:assert/strict";
import { mkdtemp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Podman } from "../podman.ts";
import { run } from "../programs.ts";
import { type Althing, askDoctor, BUNDLES, INPUTS, trainSentCode, writeInputs } from "../sentCode.ts";
import { readCommands } from "./manual.ts";
import { Server } from "./server.ts";

const IMAGE = "localhost/debian:python";
const SETTINGS = "/var/lib/althing/node.yaml";

/** @param inputs a folder with the `.deb` of this version */
export async function tryDropIns(
	podman: Podman,
	base: string,
	inputs: string,
	version: string,
): Promise<void> {
	await writeInputs(inputs);
	await run("chmod", ["-R", "a+rX", inputs]);
	await buildImage(podman, base, inputs, version);
	const standIns = ["nvidia0", "nvidiactl", "nvidia-uvm"].map((name) => `/dev/null:/dev/${name}`);
	const server = await Server.boot(podman, "python", IMAGE, [`${inputs}:${INPUTS}:ro`, ...standIns]);

	const althing: Althing = (...args) => podman.call("exec", server.name, "althing", ...args);
	const advice = (name?: string) => askDoctor(podman, server.name, althing, name);
	const restart = (commands: string) =>
		server.run(`sudo sh -e <<'END'\nsystemctl reset-failed\n${commands}\nEND`);
	const restartWith = (dropIn: string) =>
		restart(`install -m 0644 /usr/lib/althing/configs/althing-${dropIn}.conf /etc/systemd/system/althing.service.d/
			systemctl daemon-reload; systemctl restart althing`);

	await althing("setup", "--organization=Hospital A", "--generate-passphrase");
	await restart(`cat ${INPUTS}/node.yaml >${SETTINGS}; systemctl restart althing`);
	assert.match(await advice(), /^failed: the node's systemd unit.*althing-sent-code.conf/);
	await importNumPyUnderUnit(server);

	await restart(readCommands("run-sent-code.md", "systemd")[0]!);
	assert.match(await advice(), /^ok/);
	await trainSentCode(althing);

	const settings = { organization: { name: "Hospital A" }, bundles: { ...BUNDLES, gpus: ["/dev/nvidia0"] } };
	await restart(`echo '${JSON.stringify(settings)}' >${SETTINGS}`);
	await restartWith("443");
	assert.match(await advice(), /^ok/);
	assert.match(await advice("GPU /dev/nvidia0"), /^failed: a device of the GPU is missing.*althing-gpu.conf/);

	await restartWith("gpu");
	assert.match(await advice("GPU /dev/nvidia0"), /^failed: in the sandbox, libcuda.so.1 cannot be loaded/);
}

/** A trainer that the node starts inherits the unit's system call filter, which denies NumPy's `mbind`. */
async function importNumPyUnderUnit(server: Server): Promise<void> {
	const script = "import numpy; numpy.ones((500, 500)) @ numpy.ones((500, 500))";
	await server.run(`sed -e 's/^Type=.*/Type=oneshot/; /^Restart/d' -e "s|^ExecStart=.*|ExecStart=${BUNDLES.python} -c '${script}'|" \\
			-e '/^  --/d' /usr/lib/systemd/system/althing.service | sudo tee /run/systemd/system/trainer.service
		sudo systemctl daemon-reload
		sudo systemctl start trainer`);
}

/** Builds with this machine's settings of apt, and its CA certificates for pip. */
async function buildImage(podman: Podman, base: string, inputs: string, version: string): Promise<void> {
	const context = await mkdtemp(`${inputs}-`);
	await writeFile(
		join(context, "Dockerfile"),
		`FROM ${base}
RUN apt-get update && apt-get install -y --no-install-recommends bubblewrap python3-venv \\
	${INPUTS}/althing-${version}-linux-${process.arch}.deb \\
	&& python3 -m venv /opt/ml && PIP_CERT=/run/ca.pem /opt/ml/bin/pip install /usr/lib/althing/sdk/python scikit-learn
`,
	);
	const volumes = [
		`${inputs}:${INPUTS}`,
		"/etc/apt/apt.conf.d:/etc/apt/apt.conf.d",
		"/etc/ssl/certs/ca-certificates.crt:/run/ca.pem",
	];
	await podman.build(...volumes.map((volume) => `--volume=${volume}:ro`), `--tag=${IMAGE}`, context);
}
