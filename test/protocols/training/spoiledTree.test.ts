/** Jobs over a tree of cohorts of four, in which one member shares a wrong self seed whenever it is asked. */
import { expect, test, vi } from "vitest";
import { assignCohorts } from "#protocols/aggregation/hierarchy/index.ts";
import { decodeTreeMessage } from "#protocols/aggregation/hierarchy/messages.ts";
import { graphSeedOf } from "#protocols/aggregation/index.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { drawnBeacon, JobSimulation } from "./jobSimulation.ts";

/** A dealer is recognized by its random generator. */
const cheaters = vi.hoisted(() => new WeakSet<object>());

vi.mock("#crypto/sharing/verifiableSharing.ts", async (original) => {
	const real = await original<typeof import("#crypto/sharing/verifiableSharing.ts")>();
	return {
		...real,
		dealShares: (request: Parameters<typeof real.dealShares>[0]) => {
			const secret = request.secret.slice();
			if (cheaters.has(request.random)) secret[0]! ^= 1;
			return real.dealShares({ ...request, secret });
		},
	};
});

const TREE = { cohortSize: 4, toleratedDropout: 0.25 };

/** The cheater never reveals its seed, opens the sum or helps to convict itself. */
function spoiledJob(
	cohorts: number,
	role: "coordinator" | "member",
	changes: Partial<TrainingJobOptions> = {},
) {
	const job = new JobSimulation({
		members: 4 * cohorts,
		corruption: 1,
		minimumSurvivors: 3,
		configure: (options) => ({ ...options, tree: TREE, ...changes }),
	});
	const seed = graphSeedOf(job.options[0]!.seed);
	const coordinator = job.peer(job.coordinator);
	const other = assignCohorts({ ...TREE, members: job.peers, corruption: 1, seed }).find(
		({ electorate }) => !electorate.members.includes(coordinator),
	)!;
	const cheater = role === "coordinator" ? coordinator : other.electorate.members[0]!;
	cheaters.add(job.options[job.peers.indexOf(cheater)]!.random!);
	job.simulation.intercept(({ from, message }) => {
		if (from !== cheater || message.kind !== "sum" || message.round > 0) return undefined;
		const inner = message.message;
		const kind = inner.kind === "tree" ? decodeTreeMessage(inner.body).kind : job.kind(message);
		return ["reveal", "opening", "convictionVote", "convicted"].includes(kind) ? [] : undefined;
	});
	const honest = job.peers.filter((peer) => peer !== cheater);
	const expectExcluded = () => {
		const results = job.check();
		expect(results.map(({ outcome }) => outcome)).toEqual(["void", "released", "released"]);
		for (const { excluded } of results) expect(excluded).toEqual([cheater]);
		for (const { survivors } of results.slice(1)) expect(survivors).toEqual(honest);
	};
	return { job, honest, expectExcluded };
}

test.each([
	[2, "member"],
	[2, "coordinator"],
	[3, "member"],
] as const)(
	"a job of %i cohorts excludes a %s that spoils its cohort's sum, and finishes",
	{ tags: "slow" },
	(cohorts, role) => {
		const { job, honest, expectExcluded } = spoiledJob(cohorts, role);
		job.run(120_000);
		expectExcluded();
		// The cheater can open its cohort's sum and the others were opened: the charges for them must stay.
		for (const peer of honest) expect(job.outputs(job.peers.indexOf(peer), "round")[0]?.opened).toBe(0);
	},
);

test("the cheater is excluded although every member restarts while the conviction is voted on", () => {
	const { job, expectExcluded } = spoiledJob(2, "member");
	let hasRestarted = false;
	job.simulation.intercept(({ message }) => {
		if (hasRestarted || message.kind !== "sum" || message.message.kind !== "decision") return undefined;
		if (job.kind(message) !== "final") return undefined;
		hasRestarted = true;
		job.simulation.at(job.simulation.nowMs, () => {
			for (const index of job.peers.keys()) job.crash(index);
			for (const index of job.peers.keys()) job.restart(index);
		});
		return undefined;
	});
	job.run(120_000);
	expect(hasRestarted).toBe(true);
	expectExcluded();
});

test("the void round has the key's beacon, also at members that restart before it is drawn", () => {
	const key = new Uint8Array(32).fill(9);
	const { job, honest } = spoiledJob(2, "coordinator", { beaconKey: () => key, rounds: 1 });
	const index = job.peers.indexOf(honest[0]!);
	job.run(30_000, () => job.job(index).isDecided(0));
	expect(job.job(index).roundInFlight).toBe(0);
	for (const member of job.peers.keys()) job.crash(member);
	for (const member of job.peers.keys()) job.restart(member);
	job.run(60_000);
	const excluded = job.peers.filter((peer) => !honest.includes(peer));
	expect(job.check()).toMatchObject([{ outcome: "void", excluded, beacon: drawnBeacon(key, 0) }]);
});

test("without noise, no further sum is made until the organizations agree", () => {
	const { job, expectExcluded } = spoiledJob(2, "member", { hasNoise: false });
	const inputRounds = new Set<number>();
	job.simulation.intercept(({ message }) => {
		if (message.kind === "sum" && job.kind(message) === "input") inputRounds.add(message.round);
		return undefined;
	});
	job.run(30_000);
	expect([...inputRounds]).toEqual([0]);
	for (const index of job.peers.keys()) {
		expect(job.outputs(index, "waits")).toMatchObject([{ round: 1 }]);
		job.agree(index);
	}
	job.run(120_000);
	expectExcluded();
});

test("without noise, a job whose last round is void ends without agreement, since no sum follows", () => {
	const { job } = spoiledJob(2, "member", { hasNoise: false, rounds: 1 });
	job.run(30_000);
	for (const index of job.peers.keys()) expect(job.outputs(index, "waits")).toEqual([]);
	expect(job.check()).toMatchObject([{ outcome: "void" }]);
});

test("a cheating coordinator is excluded although it keeps its proposal from a member of its cohort", () => {
	const { job, honest } = spoiledJob(2, "coordinator");
	const cheater = job.peer(job.coordinator);
	let victim: string | undefined;
	job.simulation.intercept(({ from, to, message }) => {
		if (from !== cheater || message.kind !== "sum" || message.round > 0) return undefined;
		if (job.kind(message) === "propose") victim ??= to;
		return to === victim ? [] : undefined;
	});
	job.run(120_000);
	expect(victim).toBeDefined();
	expect(job.check().at(-1)).toMatchObject({ excluded: [cheater], survivors: honest });
});
