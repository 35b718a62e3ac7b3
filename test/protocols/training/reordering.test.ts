/**
 * Crashes and partitions, with what the simulator of whole federations lacks: messages that overtake each other or are
 * lost, a watch on the masks and secrets of fast rounds, and jobs with a fixed set of participants.
 */
import { expect, test } from "vitest";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { sampleSize } from "../../sampleSize.ts";
import { JobSimulation } from "./jobSimulation.ts";
import { WatchedJob } from "./watchedJob.ts";

const SEEDS = [1, 2, 4, 6, 7, 9].slice(0, sampleSize(6));
const CALM_AT_MS = 100_000;
const MAX_RECONNECTIONS = 8;
const FAST_KINDS = ["fast input", "fast propose", "vote", "fast seeds"];

/** Returns a crash, a pair of crashes, a partition or a restart of all, for a random span. */
function disturbance(job: JobSimulation, random: () => number): () => void {
	const { simulation } = job;
	const everybody = [...job.peers.keys()];
	const below = (n: number) => Math.floor(random() * n);
	const what = random();
	const who = below(everybody.length);
	const spanMs = below(random() < 0.3 ? 40_000 : 3000);
	const cut = 1 + below(everybody.length - 1);
	const later = (action: () => void) => simulation.at(simulation.nowMs + spanMs, action);
	return () => {
		if (what < 0.2) {
			job.partition([everybody.slice(0, cut), everybody.slice(cut)]);
			later(() => job.heal());
		} else if (what < 0.3) {
			for (const index of everybody) job.crash(index);
			for (const index of everybody) job.restart(index);
		} else {
			const victims = what < 0.85 ? [who] : [who, (who + 1) % everybody.length];
			for (const index of victims) job.crash(index);
			later(() => {
				for (const index of victims) job.restart(index);
			});
		}
	};
}

function calm(job: JobSimulation, atMs: number): void {
	job.simulation.at(atMs, () => {
		job.heal();
		for (const index of job.peers.keys()) job.restart(index);
	});
}

/** Messages overtake payloads, and one in 200 is in transit when its sender's connections are replaced. */
function reorder(job: JobSimulation, seed: number): void {
	const random = seededRandomForTests(seed * 104_729);
	const { simulation } = job;
	let reconnections = 0;
	simulation.separatePayloads();
	simulation.intercept(({ from }, nowMs) => {
		if (random() < 0.005 && reconnections++ < MAX_RECONNECTIONS)
			simulation.at(nowMs, () => job.reconnect(job.peers.indexOf(from)));
		return undefined;
	});
}

/** Twelve disturbances at random times. */
function disturb(job: JobSimulation, seed: number, calmAtMs: number): void {
	const random = seededRandomForTests(seed * 7919);
	let atMs = 0;
	for (let k = 0; k < 12; k++) {
		atMs += Math.floor(random() * 1500) + 20;
		job.simulation.at(atMs, disturbance(job, random));
	}
	calm(job, calmAtMs);
}

/** A fast session is too short to be hit by chance, so three disturbances follow a random message of the first ones. */
function disturbFastRounds(job: JobSimulation, seed: number, calmAtMs: number): void {
	const random = seededRandomForTests(seed * 7919);
	const { simulation } = job;
	const kind = FAST_KINDS[Math.floor(random() * FAST_KINDS.length)] as string;
	const nth = 1 + Math.floor(random() * (job.peers.length - 2));
	const strike = () => {
		for (const spanMs of [30, 200, 5000])
			simulation.at(simulation.nowMs + random() * spanMs, disturbance(job, random));
	};
	job.onSend(kind, strike, { round: 1 + Math.floor(random() * 2), nth });
	calm(job, calmAtMs);
}

for (const seed of SEEDS) {
	const isScattered = seed % 5 === 2;
	// Spec: RND-5
	test(`disturbed fast rounds expose no input, and complete one chain of results (seed ${seed})`, {
		tags: "slow",
	}, () => {
		const members = [4, 5, 7][seed % 3] as number;
		const watched = new WatchedJob({
			members,
			corruption: seed % 2 === 1 ? Math.floor(members / 5) : 0,
			seed,
			rounds: 4,
			roundsPerEpoch: 2,
			lossProbability: seed % 4 === 0 ? 0.05 : 0,
			configure: (options) =>
				isScattered ? { ...options, fast: { isAllowedBy: () => true, minimumScatteredLength: 1 } } : options,
		});
		const { job } = watched;
		reorder(job, seed);
		disturbFastRounds(job, seed, CALM_AT_MS);
		job.run(
			2 * CALM_AT_MS,
			() => job.simulation.nowMs > CALM_AT_MS && job.running.every((index) => job.job(index).done),
		);
		job.check();
		expect(job.running).toHaveLength(members);
		expect(watched.violations).toEqual([]);
		// A lost message may leave a member out of a sum, which makes the next round a full one.
		if (seed % 4 !== 0) expect([...job.sent.keys()].some((key) => key.endsWith("/fast input"))).toBe(true);
	});
}

for (let seed = 1; seed <= sampleSize(4); seed++) {
	test(`a fixed set that finishes early loses no round to disturbances (seed ${seed})`, {
		tags: "slow",
	}, () => {
		const job = new JobSimulation({
			members: 3 + (seed % 2),
			minimumSurvivors: 3,
			seed,
			rounds: 9,
			finishesWith: 3,
			configure: (options) => ({ ...options, fixedSet: true }),
		});
		reorder(job, seed);
		disturb(job, seed, 60_000);
		job.run(
			200_000,
			() => job.simulation.nowMs > 60_000 && job.running.every((index) => job.job(index).done),
		);
		for (const { survivors } of job.check()) expect(survivors).toEqual(job.peers);
	});
}
