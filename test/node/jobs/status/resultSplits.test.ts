import { expect, test, vi } from "vitest";
import type { JobState } from "#node/api/jobs/jobs.ts";
import { buildId } from "#node/build.ts";
import { ResultSplits } from "#node/jobs/status/resultSplits.ts";
import type { PeerRelease } from "#node/network/port.ts";
import { SOFTWARE } from "#node/version.ts";
import { checkSignedJob, resolveSpecification } from "#src/catalog/specification.ts";

const [ONE, OTHER] = ["a".repeat(64), "b".repeat(64)];
const PEERS = ["north", "south", "east", "west"];
const RELEASES: Record<string, PeerRelease> = {
	south: { software: "althing 0.4.0", build: "0123456789ab" },
	east: { software: 'x"). Result c: NORTH ("y' },
};
const description = {
	name: "set",
	features: { scale: "unit", columns: { x: { kind: "number", bounds: [0, 1] } } },
};
const spec = resolveSpecification(
	checkSignedJob({
		name: "study",
		technique: "study",
		data: { set: "set", description },
		privacy: { mechanism: "none" },
		analyses: [{ kind: "table_one", columns: ["x"] }],
	}),
);

function setUp() {
	const [warn, publish] = [vi.fn(), vi.fn()];
	const now = { state: "running" as JobState, round: 2 };
	const versions = {
		of: (peer: string) => RELEASES[peer] ?? {},

		allowsFastRounds: () => false,
	};
	const splits = new ResultSplits({ network: { versions }, log: { warn }, publish }, { of: () => now.state });
	const charter = { members: PEERS.map((peer) => ({ peer, organization: peer.toUpperCase() })) } as never;
	const job = { jobId: "job", spec, charter, participants: PEERS, self: "north", run: now };
	const note = (round: number, hashes: Record<string, string>, certifiedHash?: string) =>
		splits.note(job, { round, hashes: new Map(Object.entries(hashes)), certifiedHash });
	return { warn, publish, now, note, find: () => splits.find(job) };
}

test("the notice names each member's result and build, and quotes the text that a peer chose", () => {
	const { note, find, warn } = setUp();
	expect(find()).toBeUndefined();
	note(2, { north: ONE, south: OTHER, east: OTHER });

	expect(find()?.notice).toContain(
		[
			"different results for round 3 from the same sum.",
			`Result aaaaaaaaaaaa: NORTH ("${SOFTWARE}", build ${buildId()}).`,
			'Result bbbbbbbbbbbb: SOUTH ("althing 0.4.0", build 0123456789ab), EAST ("x\\"). Result c: NORTH (\\"y").',
			"Result not known: WEST (unknown build).",
		].join(" "),
	);
	expect(warn).toHaveBeenCalledExactlyOnceWith(expect.objectContaining(find()!.view), find()!.notice);
});

test("a split is logged again only for another member, and the latest round is kept", () => {
	const { note, find, warn, publish } = setUp();
	for (const round of [2, 2, 4, 3]) note(round, { north: ONE, south: ONE, east: OTHER });
	expect(find()?.view.round).toBe(4);
	expect([warn.mock.calls.length, publish.mock.calls.length]).toEqual([1, 1]);

	note(5, { north: ONE, west: OTHER });
	expect([warn.mock.calls.length, publish.mock.calls.length]).toEqual([2, 2]);
});

test("the remedy follows the job's progress", () => {
	const { note, find, now } = setUp();
	note(2, { north: ONE, south: OTHER });
	expect(find()).toMatchObject({
		isOpen: true,
		notice: expect.stringContaining("any participant run `althing job abort job`"),
	});

	now.state = "aborted";
	expect(find()?.notice).toContain("Before you submit the job again");

	Object.assign(now, { state: "running", round: 3 });
	expect(find()).toMatchObject({
		isOpen: false,
		notice: expect.stringContaining("A quorum certified one result"),
	});

	note(3, { north: ONE, south: OTHER }, OTHER);
	expect(find()).toMatchObject({
		isOpen: false,
		notice: expect.stringContaining("certified result bbbbbbbbbbbb"),
	});
});
