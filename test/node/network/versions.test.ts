import { describe, expect, it } from "vitest";
import { outdatedMembers, requireEnoughUpgraded } from "#node/jobs/admission/upgrades.ts";
import { organizationOf } from "#node/jobs/runs/jobEvents.ts";
import type { SpokenVersion } from "#node/network/libp2p/links/hello.ts";
import { PeerVersions } from "#node/network/libp2p/links/peerVersions.ts";
import { PROTOCOL_VERSION } from "#protocols/version.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { keyFor } from "../../protocols/federation/simulation.ts";
import { charterOf } from "../jobs/oneNode.ts";

const SAME = {
	protocolVersion: PROTOCOL_VERSION,
	softwareVersion: "althing 1.0.0",
	build: "aa",
	fastRounds: true,
};
const ANCIENT = { protocolVersion: PROTOCOL_VERSION - 1, softwareVersion: "althing 0.9.0" };
const FUTURE = { protocolVersion: PROTOCOL_VERSION + 1, softwareVersion: "althing 9.0.0" };

function hearing(hellos: Record<string, SpokenVersion>, ours = SAME) {
	const logged: string[] = [];
	const write = (_: object, message: string) => logged.push(message);
	const log = { warn: write, error: write } as never;
	const versions = new PeerVersions({ ours, log, nameOf: (peer) => peer });
	for (const [peer, hello] of Object.entries(hellos)) versions.heard(peer, hello);
	return { versions, logged };
}

// Spec: VER-1
it("warns once of each peer on another version, and says which side must upgrade", () => {
	const { versions, logged } = hearing({ same: SAME, West: ANCIENT, East: FUTURE });
	versions.heard("West", ANCIENT);

	expect(["same", "West", "East"].map((peer) => versions.of(peer).upgrade)).toEqual([
		undefined,
		{ who: "peer", to: "althing 1.0.0" },
		{ who: "self", to: "althing 9.0.0" },
	]);
	expect(logged).toEqual([
		expect.stringContaining("must upgrade to althing 1.0.0: West."),
		expect.stringMatching(/^This node must upgrade to althing 9.0.0.*East/),
	]);

	versions.heard("West", SAME);
	expect(versions.of("West").upgrade).toBeUndefined();
});

// Spec: VER-2
it("runs fast rounds with a peer only if both hellos allow them", () => {
	const off = { ...SAME, fastRounds: false };
	const { versions } = hearing({ on: SAME, off });

	expect(["on", "off", "unheard"].map((peer) => versions.allowsFastRounds(peer))).toEqual([
		true,
		false,
		false,
	]);
	expect(versions.of("off").upgrade).toBeUndefined();
	expect(hearing({ on: SAME }, off).versions.allowsFastRounds("on")).toBe(false);
});

describe("jobs", () => {
	const keys = ["a", "b", "c", "d"].map(keyFor);
	const others = keys.slice(1).map(({ peer }) => peer);
	const charter = charterOf(keys);
	const among = (...hellos: SpokenVersion[]) => ({
		versions: hearing(Object.fromEntries(hellos.map((hello, index) => [others[index], hello]))).versions,
	});
	const job = resolveSpecification(
		checkAnyJob({
			data: { set: "digits-8x8" },
			model: { kind: "softmax_regression" },
			privacy: { epsilon: 1 },
		}),
	);

	it("a job starts without an outdated member only if enough remain", () => {
		expect(requireEnoughUpgraded(job, charter, among(ANCIENT, SAME))).toEqual([
			`${organizationOf(charter, others[0]!)} must upgrade to althing 1.0.0 to take part: it runs althing 0.9.0. The job can start without that member.`,
		]);
		expect(() => requireEnoughUpgraded(job, charter, among(ANCIENT, ANCIENT, SAME))).toThrow(
			"needs 3 members, and only 2 can",
		);
	});

	it("a job names this node as the one to upgrade if a member is newer", () => {
		expect(outdatedMembers(job, charter, among(FUTURE))).toMatchObject([
			{ message: expect.stringContaining("until this node upgrades to althing 9.0.0") },
		]);
	});

	it("a job is refused if too few holders of the federation's key could draw its beacon", () => {
		const withThreshold = (threshold: number) => () =>
			requireEnoughUpgraded(
				job,
				charterOf(keys, { assumedCorruptFraction: 0, thresholdKey: { threshold } }),
				among(ANCIENT),
			);
		expect(withThreshold(3)).not.toThrow();
		expect(withThreshold(4)).toThrow("needs 4 members, and only 3 can");
	});
});
