/**
 * Acceptance checks for the container image, standalone and as the chart's pod. Each check throws on failure.
 */
import assert from "node:assert/strict";
import { chown, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { VERSION } from "../../node/version.ts";
import { NOTICES_FILE } from "../package/notices.ts";
import { SBOM_FILE } from "../package/sbom.ts";
import { render } from "./chart.ts";
import { IMAGE } from "./image.ts";
import { Pod } from "./pod.ts";
import type { Podman } from "./podman.ts";

export const CONFINED = ["--read-only", "--tmpfs=/tmp", "--cap-drop=ALL", "--security-opt=no-new-privileges"];
export const PASSPHRASE = "a passphrase for trials\n";
const START_MS = 120_000;
const PACKAGE = "/usr/lib/althing";
const DIGITS = `${PACKAGE}/data/digits-8x8.csv.gz`;
const JOB = {
	name: "digits",
	technique: "differential_privacy",
	data: { set: "digits-8x8" },
	model: { kind: "softmax_regression" },
	training: { algorithm: "fedsgd", rounds: 3, serverLearningRate: 2, expectedBatch: 600 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 4, delta: 1e-6, samplingRate: 0.4, clippingNorm: 1 },
};

/** Writes a passphrase that only the image's user can read. */
export async function writePassphrase(path: string): Promise<void> {
	await writeFile(path, PASSPHRASE, { mode: 0o600 });
	await chown(path, 10_001, 10_001);
}

/** The `docker run` of docs/how-to/containers.md. */
export async function tryContainer(podman: Podman, folder: string): Promise<void> {
	const name = "plain";
	const passphrase = join(folder, "passphrase");
	await writePassphrase(passphrase);
	const volumes = ["--volume=althing:/data", `--volume=${passphrase}:/run/secrets/passphrase:ro`];
	const start = ["start", "--init", "--organization=Hospital A", "--passphrase-file=/run/secrets/passphrase"];
	await podman.run("--detach", `--name=${name}`, ...CONFINED, ...volumes, IMAGE, ...start);
	await untilPasses(podman, name, () => podman.call("healthcheck", "run", name));
	await assertConfined(podman, name);
	await podman.call("exec", name, "ls", ...[SBOM_FILE, NOTICES_FILE].map((path) => `${PACKAGE}/${path}`));
	assert.equal(await podman.call("exec", name, "althing", "--version"), VERSION);
	await podman.call("stop", name);
	assert.equal(await podman.call("wait", name), "0");
}

/**
 * Takes a pod from an empty volume to a trained model, and checks that the model survives a move to another
 * machine and a kill.
 */
export async function tryPod(podman: Podman, folder: string): Promise<void> {
	const chart = await render({ "image.tag": IMAGE.split(":")[1] });
	const pod = new Pod(podman, folder, chart["StatefulSet/althing"].spec.template.spec, {
		althing: chart["ConfigMap/althing"].data,
		"althing-passphrase": { passphrase: PASSPHRASE },
	});
	const althing = (...args: string[]) => podman.call("exec", pod.name, "althing", ...args);
	const ask = async (...args: string[]) => JSON.parse(await althing("--json", ...args));
	const started = () =>
		untilPasses(podman, pod.name, async () => assert.equal(await pod.probe("startupProbe"), 200));

	await pod.create();
	await started();
	await assertConfined(podman, pod.name);
	assert.equal(await pod.probe("livenessProbe"), 200);
	assert.equal(await pod.probe("readinessProbe"), 200, "ready before it has a federation");
	await althing("federation", "create", "trial");
	await althing("data", "add", "digits-8x8", DIGITS, "--description=digits-8x8");
	await writeFile(join(folder, "tmp/job.yaml"), JSON.stringify(JOB));
	const { id } = await ask("job", "submit", "/tmp/job.yaml");
	await althing("job", "watch", id, "--timeout=120");
	const kept = async () => ({
		peer: (await ask("status")).peer,
		model: (await ask("model", "show", id)).hash,
		epsilon: (await ask("budget", "show")).budgets[0].epsilonSpent,
	});
	const before = await kept();
	assert.ok(before.peer && before.model && before.epsilon > 0);
	assert.equal(await pod.terminate(), 0);

	await pod.create();
	await started();
	await podman.call("kill", pod.name);
	await podman.call("wait", pod.name);
	const lock = JSON.parse(await readFile(join(folder, "data/node/daemon.lock"), "utf8"));
	assert.equal(lock.pid, 1, "the lock names the pid that the next process has too");
	await pod.create();
	await started();
	assert.deepEqual(await kept(), before);
	assert.match(await althing("doctor"), /^ok +engine onnx/m, "the bundled ONNX Runtime starts");
	assert.equal(await pod.terminate(), 0);

	await rm(join(folder, "data/node/keystore"));
	await pod.create();
	assert.equal(await podman.call("wait", pod.name), "77", "lost keys are not replaced");
}

async function assertConfined(podman: Podman, name: string): Promise<void> {
	const seen = await podman.call("exec", name, "cat", "/proc/1/status", "/proc/1/mounts");
	for (const line of [
		/^Uid:\s+10001\s/m,
		/^CapBnd:\s+0+$/m,
		/^NoNewPrivs:\s+1$/m,
		/^Seccomp:\s+2$/m,
		/^\S+ \/ \S+ ro,/m,
	])
		assert.match(seen, line);
}

/**
 * Probes a container as a container engine does.
 * @throws Error with the container's log if it exits or times out
 */
export async function untilPasses(
	podman: Podman,
	name: string,
	probe: () => Promise<unknown>,
): Promise<void> {
	const deadline = Date.now() + START_MS;
	for (;;) {
		await delay(1000);
		try {
			await probe();
			return;
		} catch (cause) {
			const [{ State, HostConfig }] = JSON.parse(await podman.call("container", "inspect", name));
			if (State.Running && Date.now() < deadline) continue;
			throw new Error(`${name} did not start:\n${await readFile(HostConfig.LogConfig.Path, "utf8")}`, {
				cause,
			});
		}
	}
}
