/**
 * Packs the package, installs it outside the checkout, and trains a model on three of its nodes.
 *
 * If the container image can be built (as root, with the programs below), this tests the installation in the image,
 * the container and the chart's pod. Otherwise, or with `--no-image`, it installs into an empty folder. With
 * ALTHING_TEST_ALL=1, a missing program is a failure.
 *
 * Usage: `node scripts/try-package.ts [--no-image]`.
 */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildImage, makeBaseImage } from "./containers/image.ts";
import { Podman } from "./containers/podman.ts";
import { isInstalled, run } from "./containers/programs.ts";
import { runConfined, tryContainer, tryPod } from "./containers/trials.ts";

const PROGRAMS = ["podman", "runc", "debootstrap", "helm"];
const TESTNET = ["testnet", "--nodes", "3", "--rounds", "3"];

async function step(name: string, act: () => Promise<unknown>): Promise<void> {
	const startedMs = performance.now();
	await act();
	console.log(`${name}: passed after ${Math.round((performance.now() - startedMs) / 1000)} s`);
}

async function tryInFolder(folder: string): Promise<void> {
	const packed = await run(
		"npm",
		["pack", "--json", "--pack-destination", folder],
		join(import.meta.dirname, ".."),
	);
	const [{ filename }] = JSON.parse(packed.slice(packed.indexOf("[\n"))) as [{ filename: string }];
	await writeFile(join(folder, "package.json"), '{ "private": true }');
	await run("npm", ["install", "--prefer-offline", "--no-audit", "--no-fund", `./${filename}`], folder);
	await step("three nodes", () => run("npx", ["althing", ...TESTNET], folder));
}

async function tryInImage(folder: string): Promise<void> {
	const podman = new Podman(folder);
	try {
		await step("base image", () => makeBaseImage(podman, join(folder, "base")));
		await step("image", () => buildImage(podman));
		// Wait for all checks before removing their containers.
		const trials = await Promise.allSettled([
			step("three nodes", () => runConfined(podman, TESTNET)),
			step("container", () => tryContainer(podman, folder)),
			step("pod", () => tryPod(podman, join(folder, "pod"))),
		]);
		const failures = trials.flatMap((trial) => (trial.status === "rejected" ? [trial.reason] : []));
		if (failures.length > 0) throw new AggregateError(failures, "The image failed its smoke tests.");
	} finally {
		await podman.close();
	}
}

function canBuildImage(): boolean {
	const missing = PROGRAMS.filter((program) => !isInstalled(program));
	if (process.getuid?.() !== 0) missing.push("root");
	if (missing.length === 0) return true;
	const message = `Testing the image requires ${missing.join(", ")}.`;
	if (process.env.ALTHING_TEST_ALL === "1") throw new Error(message);
	console.log(message);
	return false;
}

const { values } = parseArgs({ options: { image: { type: "boolean", default: true } }, allowNegative: true });
const trial = values.image && canBuildImage() ? tryInImage : tryInFolder;
const folder = await mkdtemp(join(tmpdir(), "althing-trial-"));
try {
	await trial(folder);
} finally {
	await rm(folder, { recursive: true, force: true });
}
