/**
 * Runs configs/althing.service and its drop-ins under a real systemd. That is the first process of a container with a
 * user namespace, so it can change nothing on this machine. It also cannot enforce `DeviceAllow`.
 */
import assert from "node:assert/strict";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PYTHON_IMAGE } from "./image.ts";
import type { Podman } from "./podman.ts";
import { run } from "./programs.ts";
import { type Althing, askDoctor, BUNDLES, INPUTS, trainSentCode, writeInputs } from "./sentCode.ts";
import { PASSPHRASE, untilPasses } from "./trials.ts";

const NAME = "systemd";
const IMAGE = "localhost/althing:systemd";
const CONFIGS = join(import.meta.dirname, "../../configs");
const DATA = "/var/lib/althing";
/** This machine's ID of the container's root. */
const FIRST_ID = 1_000_000;
const DOCKERFILE = `
FROM ${PYTHON_IMAGE}
USER 0
RUN apt-get update && apt-get install -y --no-install-recommends systemd \\
	&& ln -s /app /opt/althing && ln -s /usr/local/bin/node /app/node_modules/.bin/node \\
	&& usermod --home ${DATA} althing && install -d -m 0700 -o althing -g althing ${DATA}
`;
/** Waits until its control group is its own. Credentials reach a service only through shared mounts. */
const BOOT = `
until mount -t cgroup2 none /sys/fs/cgroup && test -w /sys/fs/cgroup; do umount /sys/fs/cgroup; sleep 1; done
mount --make-rshared /
exec /lib/systemd/systemd --unit=basic.target
`;

export async function tryUnit(podman: Podman, folder: string): Promise<void> {
	await boot(podman, folder);
	const shell = (command: string) => podman.call("exec", NAME, "sh", "-ec", command);
	const althing: Althing = (...args) =>
		podman.call("exec", "--user=althing", NAME, "althing", `--data-dir=${DATA}`, ...args);
	const restartWith = (dropIn: string) =>
		shell(`install -D -m 0644 /configs/althing-${dropIn}.conf /etc/systemd/system/althing.service.d/${dropIn}.conf
			systemctl daemon-reload; systemctl reset-failed; systemctl restart althing`);
	const advice = (name?: string) => askDoctor(podman, NAME, althing, name);

	await untilPasses(podman, NAME, () => shell("systemctl is-active basic.target"));
	await shell(`install -d /etc/althing; umask 077; echo '${PASSPHRASE.trim()}' >/etc/althing/passphrase
		ALTHING_PASSPHRASE="$(cat /etc/althing/passphrase)" runuser -u althing -- althing --data-dir=${DATA} init --organization=A
		cat ${INPUTS}/node.yaml >${DATA}/node.yaml
		install -m 0644 /configs/althing.service /etc/systemd/system/; systemctl start althing`);
	assert.match(await advice(), /^failed: the node's systemd unit.*althing-sent-code.conf/);

	await restartWith("sent-code");
	assert.match(await advice(), /^ok/);
	await trainSentCode(althing);

	const settings = { organization: { name: "A" }, bundles: { ...BUNDLES, gpus: ["/dev/nvidia0"] } };
	await shell(`echo '${JSON.stringify(settings)}' >${DATA}/node.yaml`);
	await restartWith("443");
	assert.match(await advice(), /^ok/);
	assert.match(await advice("GPU /dev/nvidia0"), /^failed: a device of the GPU is missing.*althing-gpu.conf/);

	await restartWith("gpu");
	assert.match(await advice("GPU /dev/nvidia0"), /^failed: in the sandbox, libcuda.so.1 cannot be loaded/);
}

async function boot(podman: Podman, folder: string): Promise<void> {
	await writeInputs(join(folder, "inputs"));
	await mkdir(join(folder, "image"));
	await writeFile(join(folder, "image/Dockerfile"), DOCKERFILE);
	await podman.build(`--tag=${IMAGE}`, join(folder, "image"));

	const standIns = ["nvidia0", "nvidiactl", "nvidia-uvm"].map((name) => `--volume=/dev/null:/dev/${name}`);
	await podman.run(
		...[
			"--detach",
			"--replace",
			`--name=${NAME}`,
			"--no-healthcheck",
			"--systemd=false",
			"--cgroupns=private",
		],
		...[
			`--uidmap=0:${FIRST_ID}:65536`,
			`--gidmap=0:${FIRST_ID}:65536`,
			"--cap-add=SYS_ADMIN,SYS_PTRACE,NET_ADMIN",
		],
		...["--security-opt=unmask=ALL", "--security-opt=seccomp=unconfined", "--tmpfs=/run", ...standIns],
		...[`--volume=${CONFIGS}:/configs:ro`, `--volume=${join(folder, "inputs")}:${INPUTS}:ro`],
		...["--entrypoint=sh", IMAGE, "-c", BOOT],
	);
	await delegateControlGroup(await podman.call("inspect", "--format={{.State.Pid}}", NAME));
}

/** Gives the container's root the container's own control group. */
async function delegateControlGroup(pid: string): Promise<void> {
	const group = /^0::(.*libpod.*)$/m.exec(await readFile(`/proc/${pid}/cgroup`, "utf8"))?.[1];
	const mount = /^\S+ (\S+) cgroup2 /m.exec(await readFile("/proc/mounts", "utf8"))?.[1];
	assert.ok(group && mount, "systemd needs a control group of version 2");
	await run("chown", ["-R", `${FIRST_ID}:${FIRST_ID}`, join(mount, group)]);
}
