/** Follows docs/how-to/install.md on a minimal Debian server without a network, from the package's file to its removal. */
import assert from "node:assert/strict";
import { mkdtemp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { deb } from "../../distribution/deb.ts";
import { unpackPackage } from "../../distribution/dependencies.ts";
import type { Architecture } from "../../distribution/form.ts";
import { rpm } from "../../distribution/rpm.ts";
import type { Podman } from "../podman.ts";
import { run } from "../programs.ts";
import { INPUTS } from "../sentCode.ts";
import { step } from "../step.ts";
import { tryDropIns } from "./dropIns.ts";
import { writeInputs } from "./inputs.ts";
import * as lifecycle from "./lifecycle.ts";
import { readCommands } from "./manual.ts";
import { Server } from "./server.ts";
import * as use from "./use.ts";

const FIRST_MODEL_MS = 120_000;

/** This machine's rpm and PostgreSQL with their libraries, so that the server needs no packages beyond the minimal ones. */
const BORROWED = [
	"/usr/bin/rpm",
	"/usr/lib/rpm",
	"/usr/lib/postgresql",
	"/usr/share/postgresql",
	`/usr/lib/${process.arch === "x64" ? "x86_64" : "aarch64"}-linux-gnu`,
];

/**
 * @param image from `makeDebianImage`
 * @param archive the `.tar.gz` for this machine's processor
 * @param folder a new folder, which every user can reach
 * @param withSentCode whether to try the drop-ins too, on a second server with Python
 */
export async function tryService(
	podman: Podman,
	image: string,
	archive: string,
	folder: string,
	withSentCode: boolean,
): Promise<void> {
	const [directory, inputs] = [join(folder, "directory"), join(folder, "inputs")];
	await writeInputs(inputs);
	await unpackPackage(archive, directory);
	const { version } = JSON.parse(await readFile(join(directory, "package.json"), "utf8"));
	await step("packages", () => buildPackages(directory, version, inputs));
	await run("chmod", ["-R", "a+rX", folder]);

	const volumes = [`${inputs}:${INPUTS}:ro`, ...BORROWED.map((path) => `${path}:/host${path}:ro`)];
	const server = await Server.boot(podman, "server", image, volumes);
	await server.run(`ln -s ${INPUTS}/althing-*.{deb,rpm} .; cp ${INPUTS}/patients.csv .`);
	assert.equal(await server.run("command -v node nodejs npm python python3 || ls /sys/class/net"), "lo");
	try {
		await tryDeb(server, version);
		await step("rpm", () => tryRpm(server, version));
		await step("upgrade from 0.4.0", () => lifecycle.upgradeFrom040(server, version));
	} catch (error) {
		console.error(await server.run("sudo journalctl --lines=40 --unit='althing*'"));
		throw error;
	}
	await server.powerOff();
	if (withSentCode) await step("sent code under systemd", () => tryDropIns(podman, image, inputs, version));
}

async function buildPackages(directory: string, ownVersion: string, output: string): Promise<void> {
	const input = { directory, output, arch: process.arch as Architecture, modifiedAt: new Date(), fast: true };
	for (const form of [deb, rpm])
		for (const version of [ownVersion, lifecycle.LATER_VERSION])
			await form.build({ ...input, version, scratch: await mkdtemp(`${directory}-`) });
}

async function tryDeb(server: Server, version: string): Promise<void> {
	await step("from the .deb to a first model, in two commands", async () => {
		const startedMs = performance.now();
		await server.run(lifecycle.findInstallCommand("deb", version));
		await use.trainWithoutService(server);
		assert.ok(performance.now() - startedMs < FIRST_MODEL_MS, "the first model took more than two minutes");
	});
	await step("from there to the service's first model", async () => {
		await lifecycle.assertInstalledButStopped(server);
		await server.run("rm -r .althing model");
		for (const commands of readCommands("install.md", "Start the service, and train"))
			await server.run(commands);
	});
	await step("every format", async () => {
		await use.registerEachFormat(server);
		await use.registerPostgresTable(server);
		await use.followHiddenFileAdvice(server);
		await use.removeCopiedDataset(server);
	});
	await step("report and dashboard", async () => {
		await use.writeReport(server);
		await use.fetchDashboard(server);
		await use.assertConfined(server);
	});
	await step("relay's and npm's units", async () => {
		await use.runRelay(server);
		await use.runNpmUnit(server);
	});
	await step("upgrade and removal", async () => {
		await lifecycle.upgradeRunningNode(server, "deb");
		await lifecycle.upgradeStoppedNode(server);
		await lifecycle.removePackage(server, "deb");
	});
}

async function tryRpm(server: Server, version: string): Promise<void> {
	await lifecycle.provideRpm(server);
	await lifecycle.reinstall(server, "rpm", version);
	await lifecycle.upgradeRunningNode(server, "rpm");
	await lifecycle.removePackage(server, "rpm");
}
