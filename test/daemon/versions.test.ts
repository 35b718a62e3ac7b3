/** A member on another protocol version, which is this build with another number in its hello. */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { SOFTWARE } from "../../node/version.ts";
import { PROTOCOL_VERSION } from "../../protocols/version.ts";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { runCli } from "../node/cli/cli.ts";
import { digitsJob, Fleet, type FleetNode } from "./fleet.ts";

const MODULE = new URL("./otherRelease.mjs", import.meta.url);

async function listVersionChecks(node: FleetNode) {
	return (await node.call("node.doctor", {})).checks.filter(({ name }) => name === "versions");
}

// Spec: VER-1
it("is absent, and every status names it until it has upgraded", { timeout: 300_000 }, async () => {
	const fleet = await Fleet.empty();
	onTestFinished(() => fleet.end());
	const versionPath = join(fleet.base, "version");
	const preload = `${MODULE}?file=${encodeURIComponent(versionPath)}`;
	const [north] = [await fleet.add({ organization: "North" }), await fleet.add({ organization: "South" })];
	const west = await fleet.add({ organization: "West", preload, program: builtProgram("althing.mjs") });
	await Promise.all(fleet.nodes.map((node) => node.start()));
	await fleet.found();
	await fleet.addDigits();

	await west.stop();
	const { id: job } = await north.call("job.submit", { spec: digitsJob({ rounds: 1 }) });
	await writeFile(versionPath, String(PROTOCOL_VERSION - 1));
	await west.start();
	const note = `These peers must upgrade to ${SOFTWARE}: West.`;
	await north.untilLogged(({ msg }) => msg?.startsWith(note) === true);
	await west.untilLogged(({ msg }) => msg?.startsWith("This node must upgrade") === true);

	expect((await north.call("peer.list", {})).peers).toContainEqual(
		expect.objectContaining({ peer: west.peer, connected: false, upgrade: { who: "peer", to: SOFTWARE } }),
	);
	expect(await listVersionChecks(north)).toMatchObject([
		{ state: "warning", detail: expect.stringContaining(note) },
	]);
	expect(await listVersionChecks(west)).toMatchObject([{ state: "failed" }]);
	for (const command of [["status"], ["peers"], ["federation", "show"], ["job", "show", job]]) {
		const { stdout } = await runCli(["--data-dir", north.directory, ...command]);
		expect(stdout.replace(/\s+/g, " "), command.join(" ")).toContain(note);
	}
	const westMust = expect.stringContaining(`West must upgrade to ${SOFTWARE} to take part`);
	await vi.waitFor(async () =>
		expect((await north.call("job.status", { job })).now?.message).toEqual(westMust),
	);
	await expect(north.call("job.submit", { spec: digitsJob() })).rejects.toMatchObject({
		code: "job.upgrade_needed",
		message: westMust,
	});

	expect((await west.stop()).stderr).not.toContain("peer violated");
	await rm(versionPath);
	await west.start();
	await north.untilCompleted(job);
	expect(await listVersionChecks(north)).toEqual([]);
});
