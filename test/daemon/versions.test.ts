/**
 * A rolling upgrade from a release without capabilities. That release is this build with another hello, so the test needs
 * no git history. Restarts are costly, so North and South are upgraded from the start. scripts/rolling-upgrade.ts
 * upgrades all four from a real commit.
 */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { SOFTWARE } from "../../node/version.ts";
import type { Spoken } from "../../protocols/version.ts";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { Fleet, type FleetNode } from "./fleet.ts";
import { ORGANIZATIONS, rollingUpgrade, STUDY } from "./rollingUpgrade.ts";

const MODULE = new URL("./otherRelease.mjs", import.meta.url);

let fleet: Fleet;

const releaseOf = (organization: string) => join(fleet.base, `${organization}.json`);
const announce = (organization: string, spoken: Partial<Spoken>) =>
	writeFile(releaseOf(organization), JSON.stringify(spoken));

beforeAll(async () => {
	fleet = await Fleet.empty();
	for (const organization of ORGANIZATIONS) {
		const preload = `${MODULE}?file=${encodeURIComponent(releaseOf(organization))}`;
		await fleet.add({ organization, preload, program: builtProgram("althing.mjs") });
	}
	for (const organization of ["East", "West"]) await announce(organization, { capabilities: [] });
	await Promise.all(fleet.nodes.map((node) => node.start()));
});

afterAll(() => fleet?.end());

async function versionChecks(node: FleetNode) {
	return (await node.call("node.doctor", {})).checks.filter(({ name }) => name === "versions");
}

async function peerOf(node: FleetNode, { peer }: FleetNode) {
	return (await node.call("peer.list", {})).peers.find((state) => state.peer === peer);
}

it("a job survives an upgrade of one node at a time, and a study names who must upgrade", {
	timeout: 300_000,
}, async () => {
	const [north, south, west] = [fleet.node(0), fleet.node(1), fleet.node(3)];
	const westMust = expect.stringContaining("West must upgrade to take part");
	let study = "";
	const steps: Record<number, () => Promise<void>> = {
		async 2() {
			const { problems } = await north.call("job.check", { file: JSON.stringify(STUDY) });
			expect(problems).toMatchObject([{ code: "job.upgrade_needed", message: westMust }]);
			await expect(north.call("job.submit", { spec: STUDY })).rejects.toThrow(
				"needs 3 members, and only 2 can",
			);
			expect(await peerOf(north, west)).toMatchObject({
				connected: true,
				protocolVersion: 4,
				build: expect.stringMatching(/^[0-9a-f]{12}$/),
				lacks: expect.arrayContaining(["studies"]),
			});
		},
		async 3() {
			const submitted = await north.call("job.submit", { spec: STUDY });
			study = submitted.id;
			expect(submitted.notices).toContainEqual(westMust);
			expect((await north.call("job.status", { job: study })).now?.message).toEqual(westMust);
			expect((await north.call("job.show", { job: study })).notices).toContainEqual(westMust);
			expect(await Promise.all([north, west].map(versionChecks))).toMatchObject([
				[{ state: "warning", detail: expect.stringMatching(/^West must upgrade/) }],
				[{ detail: expect.stringMatching(/^This node must upgrade/) }],
			]);
			await expect(west.call("job.show", { job: study })).rejects.toMatchObject({ code: "job.not_found" });
		},
	};
	await rollingUpgrade(fleet, {
		rounds: 9,
		upgradedBefore: 2,
		// With f = 0, a new job would need every node upgraded.
		rules: { assumedCorruptFraction: 0.25 },
		install: ({ organization }) => rm(releaseOf(organization)),
		// Both jobs need South. While it stands still, the short job keeps its rounds and the study stays proposed.
		upgraded: async (count) => await (steps[count] && south.frozenWhile(steps[count])),
		async completed() {
			expect(await versionChecks(north)).toEqual([]);
			await north.untilCompleted(study);
		},
	});
});

it("a protocol version with known attacks is refused, and both operators learn who must upgrade", async () => {
	const [north, west] = [fleet.node(0), fleet.node(3)];
	await Promise.all(fleet.nodes.map((node) => node.stop()));
	await announce("West", { protocolVersion: 2, newestProtocolVersion: 2 });
	await Promise.all([north.start(), west.start()]);
	await north.untilLogged(
		({ msg }) => msg?.startsWith(`These peers must upgrade to ${SOFTWARE} or later: West.`) === true,
	);
	await west.untilLogged(({ msg }) => msg?.startsWith("This node must upgrade") === true);
	expect(await peerOf(north, west)).toMatchObject({
		connected: false,
		upgrade: { who: "peer", to: SOFTWARE },
	});
	expect(await versionChecks(north)).toMatchObject([{ state: "warning" }]);
	expect(await versionChecks(west)).toMatchObject([{ state: "failed" }]);
	for (const node of [north, west]) expect((await node.stop()).stderr).not.toContain("peer violated");
});
