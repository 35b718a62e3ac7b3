/** The cause that a stalled job reports, from what its run lacks and what the other participants have answered. */
import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { explainShortfall } from "#node/jobs/runs/training/roundMinimum.ts";
import { type Absence, Absences } from "#node/jobs/runtime/absences.ts";
import { Departures } from "#node/jobs/runtime/departures.ts";
import { jobNow } from "#node/jobs/status/jobNow.ts";
import { findShortfall, type SumTerms } from "#protocols/aggregation/index.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";

const PEERS = ["a", "b", "c"];
const TWO_OF_THREE = { minimumSurvivors: 2 };

interface Situation {
	readonly terms?: Partial<SumTerms>;
	readonly answers?: Record<string, Absence>;
	/** The members that disconnect after they have answered. */
	readonly away?: readonly string[];
	readonly awaitsAgreement?: boolean;
}

/** Returns the status at member a. By default, a sum needs all three. */
async function findStatus({ terms, answers = {}, away = [], awaitsAgreement = false }: Situation) {
	const connected = new Set(PEERS);
	const network = {
		peers: () => PEERS.slice(1).map((peer) => ({ peer, connected: connected.has(peer) })),
		request: async (peer: string) => ({ body: encodeCanonical([answers[peer] ?? null]) }),
	};
	const spec = digitsJob({ privacy: { mechanism: "none" } });
	const charter = { rules: {}, members: PEERS.map((peer) => ({ peer, organization: peer.toUpperCase() })) };
	const sum = { electorate: { members: PEERS, corruption: 0 }, minimumSurvivors: 3, ...terms };
	const start = { participants: PEERS.map((peer) => ({ response: { peer } })) };
	const run = {
		round: 0,
		findShortfall: (stopped: string[], idle: string[]) => findShortfall(sum, [...away, ...stopped], idle),
		lacks: (gone: string[]) => findShortfall(sum, gone)?.lacked.filter((peer) => gone.includes(peer)) ?? [],
	};
	const outOfReach = () => {
		const shortfall = run.findShortfall([], []);
		const node = { network, charter, self: { peer: "a" } };
		return shortfall && explainShortfall(spec as never, node as never, sum, shortfall);
	};
	const job = {
		jobId: "job",
		self: "a",
		spec,
		charter,
		run,
		outOfReach,
		awaitsAgreement,
		askedMembers: PEERS,
		participants: PEERS,
		isInvolved: true,
		departed: [],
		agreement: { isOpen: true, starts: [{ start }] },
	} as never;

	const absences = new Absences({ network } as never);
	// The first poll only notes the job's round.
	await absences.poll([job]);
	await absences.poll([job]);
	for (const peer of away) connected.delete(peer);
	await absences.poll([job]);

	const departures = new Departures({} as never, absences, () => undefined, { lastNotice: () => undefined });
	const shortfall = departures.absenceNotice(job) ?? departures.queueNotice(job);
	return jobNow(job, { self: "a", connected, answers: new Map(), queue: [], shortfall, nowMs: 0 } as never);
}

test.each<[string, Situation, string, string[]]>([
	["b has it in its queue", { answers: { b: "queued" } }, "queue", ["b"]],
	[
		"b had it in its queue, and is down",
		{ answers: { b: "queued" }, away: ["b"] },
		"members_unreachable",
		["b"],
	],
	["b had no input, and is down", { answers: { b: "withdrawn" }, away: ["b"] }, "members_unreachable", ["b"]],
	["it has failed at b, which is down", { answers: { b: "failed" }, away: ["b"] }, "members_stopped", ["b"]],
	[
		"it has failed at b, and c is down",
		{ answers: { b: "failed" }, away: ["c"] },
		"members_stopped",
		["b", "c"],
	],
	["b is excluded", { terms: { excluded: ["b"] } }, "members_excluded", ["b"]],
	[
		"b is excluded, and therefore has no input",
		{ terms: { excluded: ["b"] }, answers: { b: "withdrawn" } },
		"members_excluded",
		["b"],
	],
	[
		"it needs consent here, and a slot at b",
		{ answers: { b: "queued" }, awaitsAgreement: true },
		"consent",
		["a"],
	],
	["it can do without b", { terms: TWO_OF_THREE, answers: { b: "queued" } }, "working", []],
])("a job names its cause if %s", async (_, situation, code, members) => {
	expect((await findStatus(situation))?.cause).toMatchObject({ code, members });
});

test("a member's remedy is given although another is not connected", async () => {
	const status = await findStatus({ terms: TWO_OF_THREE, answers: { b: "disk_full" }, away: ["c"] });
	expect(status?.message).toMatch(/paused at B for lack of disk space\..*althing status.*also lacks C/);
});

// Spec: RND-13
test("a job whose rounds need a roster of three says that it needs the third member", async () => {
	const status = await findStatus({ terms: { ...TWO_OF_THREE, minimumRoster: 3 }, away: ["c"] });
	expect(status?.cause).toEqual({ code: "members_unreachable", members: ["c"], needed: 3 });
	expect(status?.message).toContain("all are needed");
});
