/** Fast sessions in which each member sums several slices, with and without input validation. */
import { describe, expect, test } from "vitest";
import { decodeFastMessage } from "#protocols/aggregation/fast/messages.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

/** Three members sum five slices each. The last is shorter. */
const LENGTH = 347;
const PIPELINED = { fast: { isAllowedBy: () => true, isPipelined: true, minimumScatteredLength: 48 } };
const BOUND = { coordinates: LENGTH, privateInputs: true, normBound: 255_000 * Math.sqrt(LENGTH) } as const;
/** Proofs dominate a run's time, so round 0, whose state is zero, has none. */
const VALIDATED = {
	...PIPELINED,
	modulusBits: 32,
	screening: (state: Uint8Array) => (state.some(Boolean) ? BOUND : undefined) as typeof BOUND,
} as const;

class PipelinedJob extends JobSimulation {
	/** The kinds of the messages after round 0, in order. */
	readonly kinds: string[] = [];

	constructor(options: Partial<TrainingJobOptions>, settings: JobSimulationOptions = {}) {
		const sizes = { members: 3, minimumSurvivors: 3, rounds: 2, length: LENGTH };
		super({ ...sizes, configure: (plain) => ({ ...plain, ...options }), ...settings });
		this.simulation.intercept(({ message }) => {
			if (message.kind === "sum" && message.round > 0) this.kinds.push(this.kind(message));
			return undefined;
		});
	}

	get follower(): number {
		return (this.coordinator + 1) % this.peers.length;
	}

	get faults(): string[] {
		return this.peers.flatMap((_, index) => this.faultCodes(index));
	}

	count(kind: string): number {
		return this.kinds.filter((one) => one === kind).length;
	}
}

describe("a pipelined sum", () => {
	// Spec: FAST-13
	test.each([24, 32] as const)("is exact with %i bits, in any order of arrival", (modulusBits) => {
		for (const seed of [1, 2, 3]) {
			const job = new PipelinedJob({ ...PIPELINED, modulusBits }, { seed, rounds: 3 });
			job.simulation.separatePayloads();
			job.run();
			job.check();
			expect(["open", "fast slice", "fast summed"].map((kind) => job.count(kind))).toEqual([0, 60, 60]);
			expect(job.faults).toEqual([]);
		}
	});

	test("gives up a masked sum's memory once its round is closed, and no earlier", () => {
		const length = 3 * 2 ** 14;
		const fast = { ...PIPELINED.fast, minimumScatteredLength: length };
		const job = new PipelinedJob({ fast, modulusBits: 32 }, { length, rounds: 3 });
		job.run();
		job.check();

		const sizes = job.outputs(0, "spent").map(({ vectors }) => vectors.map(({ length }) => length));
		// Round 0 is a full session, and peers may still unmask round 2.
		expect(sizes).toEqual([[4 * length], Array(3).fill((4 * length) / 3)]);
	});

	test("keeps all slices that reach a member before it has applied the last sum", () => {
		const job = new PipelinedJob(PIPELINED, {
			taskMs: (index, { kind }) => (index === 1 && kind === "apply" ? 900 : 1),
		});
		job.run();
		job.check();
		expect(job.count("open")).toBe(0);
	});

	// Spec: FAST-10
	test("falls back to a full session if one slice is lost", () => {
		const job = new PipelinedJob(PIPELINED);
		let sent = 0;
		job.rewriteFast(job.follower, "slice", (slice) => (sent++ === 4 ? null : slice));
		job.run();
		expect(job.check()[1]).toMatchObject({ attempt: 0, survivors: job.peers });
		expect(job.count("open")).toBeGreaterThan(0);
	});

	test("is unmasked after all members restart", () => {
		const job = new PipelinedJob(PIPELINED);
		const restart = () => {
			for (const index of job.peers.keys()) job.crash(index);
			for (const index of job.peers.keys()) job.restart(index);
		};
		job.onSend("fast seeds", restart, { round: 1 });
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", attempt: 0 });
	});
});

describe("input validation under reduce-scatter", { tags: "slow" }, () => {
	// Spec: FAST-14
	test("draws its rows only when the leader has every slice of the sum", () => {
		const job = new PipelinedJob(VALIDATED);
		const [owner, leader] = [job.peer(job.follower), job.peer(job.coordinator)];
		let releasedAfter: string[] | undefined;
		let isHeld = false;
		job.simulation.intercept((envelope) => {
			if (envelope.from !== owner || envelope.to !== leader || isHeld) return undefined;
			if (job.kind(envelope.message) !== "fast summed") return undefined;
			isHeld = true;
			job.simulation.at(job.simulation.nowMs + 2000, () => {
				releasedAfter = [...job.kinds];
				job.simulation.inject(envelope);
			});
			return [];
		});
		job.run();

		job.check();
		expect(releasedAfter).not.toContain("fast screen");
		expect([job.count("fast screen"), job.count("open"), job.faults]).toEqual([2, 0, []]);
	});

	// Spec: FAST-14
	test("rejects a sum to which an owner has added a vector", () => {
		const job = new PipelinedJob(VALIDATED);
		const owner = job.peer(job.follower);
		job.simulation.intercept((envelope) => {
			const { from, message, blob } = envelope;
			if (from !== owner || message.kind !== "sum" || message.message.kind !== "fast") return undefined;
			if (decodeFastMessage(message.message.body).kind !== "summed") return undefined;
			return [{ ...envelope, blob: blob!.with(2, blob![2]! ^ 64) }];
		});
		job.run();

		expect(job.check()[1]).toMatchObject({ outcome: "released", attempt: 0, survivors: job.peers });
		expect([job.count("fast propose"), job.faults]).toEqual([0, []]);
	});

	test("leads to the conviction of an input that is too long", () => {
		const tooLong = new Uint32Array(LENGTH).fill(40_000_000);
		const job = new PipelinedJob(VALIDATED, {
			members: 4,
			contribution: (index, round) => (index === job.follower && round === 1 ? tooLong : undefined),
		});
		const offender = job.peer(job.follower);
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", excluded: [offender] });
		expect(job.count("fast statement")).toBeGreaterThan(0);
	});
});
