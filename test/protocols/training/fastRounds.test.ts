/** Rounds with a fast session: their cost, when they run, and how they fall back to a full one. */
import { describe, expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { ROUNDS_PER_KEY } from "#protocols/aggregation/fast/pairKeys.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { SCATTERED, VALIDATED } from "./fastOptions.ts";
import { drawnBeacon, JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const DELAY_MS = 40;
const KEY = new Uint8Array(32).fill(6);

/** Five members on links with a fixed delay, whose tasks take no time. */
class FastJob extends JobSimulation {
	/** The kinds of the messages of each round. */
	readonly kinds: string[][] = [];
	readonly #enteredMs: number[] = [];

	constructor(settings: JobSimulationOptions = {}, options: Partial<TrainingJobOptions> = {}) {
		super({
			fast: true,
			rounds: 4,
			latencyMs: [DELAY_MS, DELAY_MS],
			taskMs: () => 0,
			configure: (plain) => ({ ...plain, ...options }),
			...settings,
		});
		this.simulation.intercept(({ message }) => {
			if (message.kind !== "sum") return undefined;
			this.kinds[message.round] ??= [];
			this.kinds[message.round]!.push(this.kind(message));
			return undefined;
		});
		this.simulation.onOutput((_, output, nowMs) => {
			if (output.kind === "coordinator") this.#enteredMs[output.round] = nowMs;
		});
	}

	delaysOf(round: number): number {
		return Math.round((this.#enteredMs[round + 1]! - this.#enteredMs[round]!) / DELAY_MS);
	}

	/** Each round with inputs as "fast", "full", or "both" if it fell back. */
	get paths(): string[] {
		return this.results().map(({ round }) => {
			const kinds = this.kinds[round] ?? [];
			if (!kinds.includes("open")) return "fast";
			return kinds.includes("fast input") ? "both" : "full";
		});
	}

	/** A member other than the first coordinator. */
	get follower(): number {
		return (this.coordinator + 1) % this.peers.length;
	}

	get faults(): string[] {
		return this.peers.flatMap((_, index) => this.faultCodes(index));
	}
}

describe("a steady round", () => {
	// Spec: CON-9, FAST-5, FAST-13
	test.each([
		{ name: "without validation", options: {}, delays: 4, messages: 44 },
		{ name: "with validation", options: VALIDATED, delays: 6, messages: 52 },
		// Twenty coordinates make three slices.
		{ name: "with reduce-scatter", options: SCATTERED, delays: 5, messages: 68 },
	])("$name takes $delays delays and $messages messages", ({ options, delays, messages }) => {
		const job = new FastJob({}, options);
		job.run();
		for (const { survivors, attempt } of job.check()) expect([survivors, attempt]).toEqual([job.peers, 0]);
		expect(job.paths).toEqual(["full", "fast", "fast", "fast"]);
		expect([job.delaysOf(2), job.kinds[2]!.length]).toEqual([delays, messages]);
		expect(job.faults).toEqual([]);
	});

	// Spec: FAST-2
	test("takes 16 delays if a member has turned them off, which is then sent none of their messages", () => {
		const job: FastJob = new FastJob({
			configure: (options, index) => ({
				...options,
				fast: index === 4 ? undefined : { isAllowedBy: (peer) => peer !== job.peer(4) },
			}),
		});
		job.simulation.intercept(({ to, message }) => {
			if (to === job.peer(4)) expect(job.kind(message)).not.toContain("fast");
			return undefined;
		});
		job.run();
		job.check();
		expect(job.paths).toEqual(["full", "full", "full", "full"]);
		expect(job.delaysOf(2)).toBe(16);
	});

	test("keeps an input that reaches the leader before it has applied the last sum", () => {
		let leader = -1;
		const job = new FastJob({
			taskMs: (index, { kind }) => (index === leader && kind === "apply" ? 500 : 0),
		});
		leader = job.coordinator;
		job.run();
		job.check();
		expect(job.paths).toEqual(["full", "fast", "fast", "fast"]);
	});

	// Spec: FAST-4
	test("renews its keys in a full round", { tags: "slow" }, () => {
		const job = new FastJob({ members: 3, minimumSurvivors: 3, rounds: ROUNDS_PER_KEY + 1 });
		job.run();
		job.check();
		expect(job.paths.flatMap((path, round) => (path === "fast" ? [] : [round]))).toEqual([
			0,
			ROUNDS_PER_KEY - 1,
		]);
	});

	// Spec: RND-4
	test("draws the federation's beacon only at an epoch's end", () => {
		const job = new FastJob({ rounds: 5, roundsPerEpoch: 4 }, { beaconKey: () => KEY });
		job.run();
		const beacons = job.check().map(({ beacon, beaconKey }) => [toHex(beacon), beaconKey]);
		expect(beacons).toEqual([0, 0, 0, 3, 3].map((round) => [toHex(drawnBeacon(KEY, round)), KEY]));
	});
});

describe("a full round is run", () => {
	// Spec: FAST-1
	test.each([
		{ name: "with fewer than 3f members", settings: { corruption: 2, minimumSurvivors: 4 }, options: {} },
		{ name: "if the leader may stop waiting for inputs", settings: {}, options: { enoughInputs: 5 } },
		{
			name: "if validation reveals projections",
			settings: {},
			options: {
				...VALIDATED,
				screening: () => ({
					...VALIDATED.screening(),
					reputation: { attackers: 1, scores: new Float64Array() },
				}),
			},
		},
	])("$name", ({ settings, options }) => {
		const job = new FastJob({ rounds: 2, ...settings }, options);
		job.run();
		job.check();
		expect(job.paths).toEqual(["full", "full"]);
	});

	// Spec: FAST-2
	test("while a connected member is missing from the last sum, but not for one that is away", () => {
		const job = new FastJob({ rounds: 12 });
		const away = job.follower;
		job.simulation.at(100, () => job.crash(away));
		job.onSend("fast propose", () => job.restart(away), { round: 3 });
		job.run();
		const results = job.check();
		expect(job.paths.slice(0, 5)).toEqual(["full", "fast", "fast", "fast", "full"]);
		expect([results[3]!.survivors.length, results.at(-1)!.survivors.length]).toEqual([4, 5]);
		expect(job.paths.at(-1)).toBe("fast");
	});
});

describe("a failed fast session", () => {
	// Spec: FAST-4, FAST-10, CHG-3
	test("is replaced under the same leader and charge, and rounds stay full until the next tenth", () => {
		const job = new FastJob({ rounds: 11 });
		job.rewriteFast(job.follower, "input", (input, _, round) => (round === 2 ? null : input));
		job.run();
		const results = job.check();
		expect(job.paths).toEqual(["full", "fast", "both", ...new Array(7).fill("full"), "fast"]);
		expect(results[2]).toMatchObject({
			attempt: 0,
			survivors: job.peers,
			coordinator: results[1]!.coordinator,
		});
	});

	// Spec: FAST-10
	test("costs no timeout if a member's budget is spent", () => {
		const job = new FastJob();
		const broke = job.peer(job.follower);
		job.onSend("fast propose", () => job.broke.add(broke), { round: 1 });
		job.run();
		expect(job.check()[2]!.survivors).not.toContain(broke);
		expect(job.delaysOf(2)).toBeLessThan(20);
	});

	// Spec: FAST-14
	test("leads to the conviction of an input that is too long", { tags: "slow" }, () => {
		let offender = -1;
		const tooLong = new Uint32Array(20).fill(40_000_000);
		const contribution = (index: number, round: number) =>
			index === offender && round === 1 ? tooLong : undefined;
		const job = new FastJob({ rounds: 2, contribution }, VALIDATED);
		offender = job.follower;
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", attempt: 0, excluded: [job.peer(offender)] });
		expect(job.paths[1]).toBe("both");
	});

	// Spec: FAST-12, DUR-4
	test.each(["leader", "follower"])(
		"gets no second input from a %s that restarted after its charge",
		(role) => {
			const job = new FastJob({ members: 3, minimumSurvivors: 3 });
			const index = role === "leader" ? job.coordinator : job.follower;
			const restart = () => {
				job.crash(index);
				job.restart(index);
			};
			job.onSend("fast input", restart, { round: 2, nth: 2 });
			job.run();
			expect(job.check()[2]).toMatchObject({ attempt: 1, survivors: job.peers });
			expect(job.delaysOf(2)).toBeLessThan(30);
		},
	);
});

describe("a decided fast sum is unmasked", () => {
	// Spec: FAST-5, FAST-8
	test.each([{}, SCATTERED])("from shares if a member dies after its input", (options) => {
		const job = new FastJob({}, options);
		const victim = job.follower;
		job.onSend("fast propose", () => job.crash(victim), { round: 2 });
		job.run();
		expect(job.check()[2]).toMatchObject({ outcome: "released", attempt: 0, survivors: job.peers });
	});

	// Spec: FAST-12, DUR-4
	test.each([{}, SCATTERED, VALIDATED])("after all members restart", (options) => {
		const job = new FastJob({ rounds: 2 }, options);
		const restart = () => {
			for (const index of job.peers.keys()) job.crash(index);
			for (const index of job.peers.keys()) job.restart(index);
		};
		job.onSend("fast seeds", restart, { round: 1 });
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", attempt: 0, survivors: job.peers });
	});

	// Spec: FAST-8
	test("with the share of a member that never got the proposal from its dead leader", () => {
		const job = new FastJob({ members: 3, minimumSurvivors: 2, rounds: 2 });
		const { coordinator: leader, follower } = job;
		job.rewriteFast(leader, "propose", (proposal, to) => (to === follower ? null : proposal));
		job.onSend("vote", () => job.crash(leader), { round: 1 });
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", attempt: 0, survivors: job.peers });
	});
});
