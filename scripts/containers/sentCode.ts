/** Acceptance checks for sent code in the image with Python, standalone and as the chart's pod. Each throws on failure. */
import assert from "node:assert/strict";
import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { render } from "./chart.ts";
import { PYTHON_IMAGE } from "./image.ts";
import { Pod } from "./pod.ts";
import type { Podman } from "./podman.ts";
import { CONFINED, PASSPHRASE, untilPasses, writePassphrase } from "./trials.ts";

const CONFIGS = join(import.meta.dirname, "../../configs/sent-code");
/** Where a container finds the folder of {@link writeInputs}. */
export const INPUTS = "/srv/inputs";
export const BUNDLES = { python: "/opt/ml/bin/python3", records: { net: `${INPUTS}/records.csv` } };
const SCRIPT = `
import getpass, numpy
from althing_node.sklearn import train
from sklearn.linear_model import SGDClassifier
print("trains as", getpass.getuser())
numbers = numpy.loadtxt("records.csv")
train("net", SGDClassifier(loss="log_loss"), numbers[:, None] / 500, numpy.where(numbers < 250, "a", "b"), classes=["a", "b"])
`;
const SCHEMA = {
	name: "net-v1",
	label: { kind: "class", column: "y", classes: ["a", "b"] },
	features: { heldBy: "trainer" },
};
const JOB = {
	name: "net",
	technique: "differential_privacy",
	data: { set: "net" },
	model: { kind: "trainer", name: "net" },
	training: { rounds: 2, expectedBatch: 100 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.2 },
};

/** Runs `althing` beside a node, and returns its standard output. */
export type Althing = (...args: string[]) => Promise<string>;

/** Writes a job with its code and records, and a node's settings, into a new folder. */
export async function writeInputs(folder: string): Promise<void> {
	await mkdir(join(folder, "code"), { recursive: true });
	const files = {
		"code/train.py": SCRIPT,
		"records.csv": Array.from({ length: 500 }, (_, row) => `${row}\n`).join(""),
		"schema.yaml": JSON.stringify(SCHEMA),
		"job.yaml": JSON.stringify(JOB),
		"node.yaml": JSON.stringify({ organization: { name: "Hospital A" }, bundles: BUNDLES }),
	};
	for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
}

/** Waits for the node, and returns what the doctor says about one thing, with its remedy. */
export async function askDoctor(podman: Podman, container: string, althing: Althing, name = "sent code net") {
	await untilPasses(podman, container, () => althing("status"));
	// The exit code says that a check has failed.
	const { checks } = JSON.parse(await althing("--json", "doctor").catch(({ stdout }) => stdout));
	const { state, detail, remedy = "" } = checks.find((check: { name: string }) => check.name === name);
	return `${state}: ${detail}. ${remedy}`;
}

/** Approves code, registers its records and trains with it. */
export async function trainSentCode(althing: Althing): Promise<void> {
	const submit = () => althing("--json", "job", "submit", `${INPUTS}/job.yaml`, `--code=${INPUTS}/code`);
	await althing("federation", "create", "trial");
	const refusal = await submit().catch(({ stdout, stderr }) => stdout + stderr);
	const request = /trainer approve (\w+)/.exec(refusal)?.[1];
	assert.ok(request, refusal);
	await althing("trainer", "approve", request);
	await althing("data", "add", "net", "trainer://net", `--schema=${INPUTS}/schema.yaml`);

	const { id } = JSON.parse(await submit());
	await althing("job", "watch", id, "--timeout=120");
	assert.ok(JSON.parse(await althing("--json", "model", "show", id)).hash);
	assert.match(await althing("trainer", "log", "net"), /^trains as trainer$/m);
}

/** The `docker run` of docs/how-to/run-sent-code.md, and the doctor's advice without each of its options. */
export async function tryContainerWithCode(podman: Podman, folder: string): Promise<void> {
	const name = "with-code";
	const [inputs, passphrase] = [join(folder, "inputs"), join(folder, "passphrase")];
	await writeInputs(inputs);
	await writePassphrase(passphrase);
	const althing: Althing = (...args) => podman.call("exec", name, "althing", ...args);
	const adviceWith = async (...options: string[]) => {
		const volumes = [`${name}:/data`, `${inputs}:${INPUTS}:ro`, `${passphrase}:/run/secrets/passphrase:ro`];
		await podman.run(
			...["--detach", "--replace", `--name=${name}`, ...CONFINED],
			...options.map((option) => `--security-opt=${option}`),
			...[...volumes, `${inputs}/node.yaml:/data/node.yaml:ro`].map((volume) => `--volume=${volume}`),
			...[PYTHON_IMAGE, "start", "--init", "--passphrase-file=/run/secrets/passphrase"],
		);
		return askDoctor(podman, name, althing);
	};
	const [profile, unmasked] = [`seccomp=${join(CONFIGS, "seccomp.json")}`, "unmask=/proc/*"];

	assert.match(await adviceWith(profile), /^failed: the node's container masks parts of \/proc/);
	assert.match(await adviceWith(unmasked), /^failed: the node's container has a seccomp/);
	assert.match(await adviceWith(profile, unmasked), /^ok/);
	await trainSentCode(althing);
	assert.doesNotMatch(await podman.call("top", name, "state"), /Z/, "no process is left unreaped");
	await podman.call("stop", name);
	assert.equal(await podman.call("wait", name), "0");
}

/** The chart's pod with the values in configs/sent-code. Its user namespace is not imitated. */
export async function tryPodWithCode(podman: Podman, folder: string): Promise<void> {
	const { config, ...values } = parse(await readFile(join(CONFIGS, "values.yaml"), "utf8"));
	const chart = await render({
		...values,
		"config.bundles": { ...config.bundles, records: BUNDLES.records },
		"image.tag": PYTHON_IMAGE.split(":")[1],
		extraVolumes: [{ name: "inputs", persistentVolumeClaim: { claimName: "inputs" } }],
		extraVolumeMounts: [{ name: "inputs", mountPath: INPUTS, readOnly: true }],
	});
	await writeInputs(join(folder, "inputs"));
	await mkdir(join(folder, "seccomp"));
	await cp(join(CONFIGS, "seccomp.json"), join(folder, "seccomp/althing.json"));
	const pod = new Pod(podman, folder, chart["StatefulSet/althing"].spec.template.spec, {
		althing: chart["ConfigMap/althing"].data,
		"althing-passphrase": { passphrase: PASSPHRASE },
	});
	const althing: Althing = (...args) => podman.call("exec", pod.name, "althing", ...args);

	await pod.create();
	assert.match(await askDoctor(podman, pod.name, althing), /^ok/);
	await trainSentCode(althing);
	assert.equal(await pod.terminate(), 0);
}
