/** Inputs screened through the real protocol: who is left out, who is named, and that nobody honest ever is. */
import { describe, expect, test } from "vitest";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { packRing, unpackRing } from "#crypto/masking/ringPacking.ts";
import { SHORT_VECTOR_PROOF_BYTES } from "#crypto/proofs/shortVectorProof.ts";
import type { ValidationRules } from "#protocols/aggregation/configuration/validationRules.ts";
import {
	type AggregationMessage,
	type AggregationTask,
	type AggregationTaskResult,
	encodeMessage,
	runAggregationTask,
} from "#protocols/aggregation/index.ts";
import { proveNorm } from "#protocols/aggregation/tasks/normProof.ts";
import { MAX_COMPLETE_COHORT } from "#protocols/aggregation/wire/limits.ts";
import {
	type InputMeta,
	MAX_DISPUTES,
	MAX_MESSAGE_BYTES,
	type ValidationStatement,
} from "#protocols/aggregation/wire/messages.ts";
import { vectorHash } from "#protocols/aggregation/wire/sessionId.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { CohortSimulation, keysForTests } from "../cohortSimulation.ts";
import { corrupt, resign } from "../corruption.ts";
import { runSharedTask } from "../sharedWork.ts";

const LENGTH = 60;
const COORDINATES = 50;
const MODULUS_BITS = 24;
const NORM_BOUND = 1000;

/** An input whose first coordinates have an L2 norm of `norm`, and whose last ones are free. */
function inputOf(index: number, norm = 0.95 * NORM_BOUND): Uint32Array {
	const random = seededRandomForTests(500 + index);
	const values = Float64Array.from({ length: LENGTH }, () => random() - 0.5);
	const length = Math.sqrt(values.subarray(0, COORDINATES).reduce((sum, value) => sum + value * value, 0));
	return Uint32Array.from(values, (value) => Math.round((value / length) * norm) & (2 ** MODULUS_BITS - 1));
}

function screenedCohort(
	options: {
		readonly norms?: Readonly<Record<number, number>>;
		readonly inputs?: Readonly<Record<number, Uint32Array>>;
		readonly screened?: boolean;
		readonly rules?: Partial<ValidationRules>;
		/** What members state falsely of what they project, with proofs that fit, by index. */
		readonly lies?: Readonly<Record<number, Lie>>;
		readonly keptInputBytes?: number | undefined;
		readonly contributionTimeoutMs?: number | undefined;
	} = {},
): CohortSimulation {
	const { norms = {}, inputs = {}, screened = true, lies = {}, rules } = options;
	const { keptInputBytes, contributionTimeoutMs } = options;
	const keys = keysForTests(6);
	return new CohortSimulation({
		members: 6,
		keys,
		corruption: 1,
		minimumSurvivors: 3,
		length: LENGTH,
		modulusBits: MODULUS_BITS,
		runTask: (task) => {
			const lie = task.kind === "proveNorm" && lies[keys.findIndex(({ peer }) => peer === task.author)];
			return lie ? falseProof(task, lie) : runSharedTask(task);
		},
		input: (index) => inputs[index] ?? inputOf(index, norms[index]),
		configure: (config) =>
			screened
				? {
						...config,
						keptInputBytes,
						contributionTimeoutMs,
						screening: { coordinates: COORDINATES, privateInputs: true, normBound: NORM_BOUND, ...rules },
					}
				: config,
	});
}

/** Changes what was projected: of the masked input, and of the own mask and those of the mates. */
type Lie = (input: Uint32Array, masks: readonly Uint32Array[]) => void;

function flip(projections: Uint32Array): void {
	projections[3]! ^= 1;
}

/** What a member answers that commits to other projections than it has, and proves what it says of them. */
function falseProof(task: Extract<AggregationTask, { kind: "proveNorm" }>, lie: Lie): AggregationTaskResult {
	const { seed, coordinates, packed, length, modulusBits } = task;
	const keys = task.masks.map(({ key }) => key);
	const told = runAggregationTask({
		kind: "signs",
		seed,
		coordinates,
		vectors: [packed],
		keys,
		length,
		modulusBits,
	});
	if (told.kind !== "signs") throw new Error("no projections");
	const [truth, ...masks] = [...told.vectors, ...told.keys].map((one) => unpackRing(one, modulusBits, 16));
	lie(truth!, masks);
	const input = packRing(truth!, modulusBits);
	const projected = task.masks.map((mask, i) => ({ ...mask, projections: masks[i]! }));
	return { kind: "normProven", input, ...proveNorm(task, { ...task, input }, projected, task.lengthClasses) };
}

/** Has a member sign something else in its statement. */
function restate(
	cohort: CohortSimulation,
	index: number,
	change: (statement: ValidationStatement) => Partial<ValidationStatement>,
): void {
	corrupt(cohort, index, "statement", (message) => {
		const statement = resign(cohort.keys[index], { ...message.statement, ...change(message.statement) });
		return { message: { ...message, statement } };
	});
}

/** A packed vector of projections with one of them changed. */
function shifted(packed: Uint8Array): Uint8Array {
	const changed = packed.slice();
	changed[0] = (changed[0] as number) ^ 1;
	return changed;
}

const named = (cohort: CohortSimulation, index: number) =>
	(cohort.released(index)?.screening?.offenders ?? []).map(
		({ peer, offence }) => `${cohort.peers.indexOf(peer)} ${offence}`,
	);

function expectSum(cohort: CohortSimulation, survivors: readonly number[]): void {
	const names = survivors.map((i) => cohort.peer(i));
	for (const index of survivors) {
		expect(cohort.released(index)?.survivors).toEqual(names);
		expect(cohort.released(index)?.sum).toEqual(cohort.expectedSum(names));
		expect(cohort.released(index)?.screening?.sound).toBe(true);
	}
}

describe("a screening", () => {
	test("lets honest inputs pass, and tells their norms", { tags: "slow" }, () => {
		const cohort = screenedCohort();
		cohort.runUntilEnded();
		expectSum(cohort, [0, 1, 2, 3, 4, 5]);
		expect(named(cohort, 0)).toEqual([]);
		const norms = cohort.released(3)?.screening?.norms ?? [];
		expect(norms).toHaveLength(6);
		for (const norm of norms) expect(norm / (0.95 * NORM_BOUND)).toBeGreaterThan(0.1);
		for (const norm of norms) expect(norm / (0.95 * NORM_BOUND)).toBeLessThan(4);
		expect(cohort.simulation.faults(cohort.peer(0))).toEqual([]);
	});

	test("tells a class of their lengths, unless noise covers the sum alone", { tags: "slow" }, () => {
		for (const hidesLengths of [false, true]) {
			const classes = new Set<number | undefined>();
			const cohort = screenedCohort({ norms: { 1: 0.1 * NORM_BOUND }, rules: { hidesLengths } });
			cohort.simulation.intercept(({ message }) => {
				if (message.kind === "statement") classes.add(message.statement.lengthClass);
				return undefined;
			});
			cohort.runUntilEnded();
			expectSum(cohort, [0, 1, 2, 3, 4, 5]);
			if (hidesLengths) expect([...classes]).toEqual([0]);
			else expect(classes.has(7)).toBe(true);
		}
	});

	test("leaves out an oversized input, whose author every node names with its own signed statement", {
		tags: "slow",
	}, () => {
		const cohort = screenedCohort({ norms: { 4: 20 * NORM_BOUND } });
		cohort.runUntilEnded([0, 1, 2, 3, 5]);
		expectSum(cohort, [0, 1, 2, 3, 5]);
		for (const index of [0, 1, 2, 3, 5]) expect(named(cohort, index)).toEqual(["4 too_long"]);
		const [fault] = cohort.simulation.faults(cohort.peer(2));
		expect(fault).toMatchObject({ peer: cohort.peer(4), code: "aggregation.too_long", proof: true });
		expect(fault?.evidence).toHaveLength(1);
	});

	test("is what keeps an oversized input out: without it the sum is ruined", () => {
		const cohort = screenedCohort({ norms: { 4: 20 * NORM_BOUND }, screened: false });
		cohort.runUntilEnded();
		expect(cohort.released(0)?.survivors).toContain(cohort.peer(4));
		expect(cohort.released(0)?.screening).toBeUndefined();
	});

	test("does not let a sum be used that is longer than its inputs may be together", { tags: "slow" }, () => {
		// A quarter too long each, which is found out with 10^-7 only, and all in one direction.
		const same = inputOf(0, 1.25 * NORM_BOUND);
		const cohort = screenedCohort({ inputs: Object.fromEntries([0, 1, 2, 3, 4, 5].map((i) => [i, same])) });
		cohort.runUntilEnded();
		for (const index of [0, 1, 5]) {
			expect(cohort.released(index)?.survivors).toHaveLength(6);
			expect(cohort.released(index)?.screening?.sound).toBe(false);
			expect(named(cohort, index)).toEqual([]);
		}
	});

	test("goes on without those that drop out before they state anything", { tags: "slow" }, () => {
		const cohort = screenedCohort();
		corrupt(cohort, 2, "statement", () => null);
		cohort.runUntilEnded([0, 1, 3, 4, 5]);
		expectSum(cohort, [0, 1, 3, 4, 5]);
		expect(named(cohort, 0)).toEqual([]);
	});
});

/** A vector that is uniform over the ring: what a random masked vector amounts to. */
function garbage(index: number): Uint32Array {
	const random = seededRandomForTests(900 + index);
	return Uint32Array.from({ length: LENGTH }, () => Math.floor(random() * 2 ** MODULUS_BITS));
}

describe("a member that sends garbage instead of its masked input", () => {
	test("convicts itself by stating its true projections", { tags: "slow" }, () => {
		const cohort = screenedCohort({ inputs: { 3: garbage(3) } });
		cohort.runUntilEnded([0, 1, 2, 4, 5]);
		expectSum(cohort, [0, 1, 2, 4, 5]);
		for (const index of [0, 1, 5]) expect(named(cohort, index)).toEqual(["3 too_long"]);
	});

	test("is left out when it states nothing about it", () => {
		const cohort = screenedCohort();
		const noise = packRing(garbage(3), MODULUS_BITS);
		corrupt(cohort, 3, "input", ({ meta, kind }) => ({
			message: { kind, meta: resign(cohort.keys[3], { ...meta, inputHash: vectorHash(noise) }) },
			blob: noise,
		}));
		cohort.runUntilEnded([0, 1, 2, 4, 5]);
		expectSum(cohort, [0, 1, 2, 4, 5]);
	});

	test("is found out when it hides behind false projections of its input", { tags: "slow" }, () => {
		const cohort = screenedCohort({ norms: { 3: 100 * NORM_BOUND } });
		restate(cohort, 3, () => ({ input: packRing(new Uint32Array(16), MODULUS_BITS) }));
		cohort.runUntilEnded([0, 1, 2, 4, 5]);
		expectSum(cohort, [0, 1, 2, 4, 5]);
		const codes = cohort.simulation
			.faults(cohort.peer(0))
			.map(({ peer, code }) => `${cohort.peers.indexOf(peer)} ${code}`);
		expect(codes).toContain("3 aggregation.wrong_statement");
	});
});

describe("a member that lies about its masks", () => {
	test("with a mate is contradicted by it, and named by the opened seed; the mate is not", {
		tags: "slow",
	}, () => {
		const cohort = screenedCohort();
		restate(cohort, 5, ({ mates }) => ({
			mates: mates.map((mask, i) => (i === 1 ? shifted(mask) : mask)),
		}));
		cohort.runUntilEnded([0, 1, 2, 3, 4]);
		expectSum(cohort, [0, 1, 2, 3, 4]);
		for (const index of [0, 1]) expect(named(cohort, index)).toEqual(["5 wrong_mask"]);
	});

	test("of its own is found out when the decision opens it: the sum is not used, and it is named", {
		tags: "slow",
	}, () => {
		const cohort = screenedCohort({ lies: { 5: (_, [self]) => flip(self!) } });
		cohort.runUntilEnded();
		for (const index of [0, 1, 2, 3, 4]) {
			expect(cohort.released(index)?.screening?.sound).toBe(false);
			expect(named(cohort, index)).toContain("5 wrong_self_mask");
		}
	});

	test("towards a member that drops out is found out when that mask is opened", () => {
		const cohort = screenedCohort({ lies: { 5: (_, masks) => flip(masks[1 + 2]!) } });
		corrupt(cohort, 2, "statement", () => null);
		cohort.runUntilEnded([0, 1, 3, 4]);
		for (const index of [0, 1, 3, 4]) {
			expect(cohort.released(index)?.screening?.sound).toBe(false);
			expect(named(cohort, index)).toEqual(["5 wrong_mask"]);
		}
	});
});

describe("inputs that are too large to be kept", () => {
	/** How often the coordinator asked for inputs once more. */
	function largeCohort(options: Parameters<typeof screenedCohort>[0] = {}) {
		const cohort = screenedCohort({ ...options, keptInputBytes: 0 });
		const again: number[] = [];
		cohort.simulation.intercept(({ to, message }) => {
			if (message.kind === "inputRequest") again.push(cohort.peers.indexOf(to));
			return undefined;
		});
		return { cohort, again };
	}

	test("are added up as they come, and sent once where all may stay", { tags: "slow" }, () => {
		const { cohort, again } = largeCohort();
		cohort.runUntilEnded();
		expectSum(cohort, [0, 1, 2, 3, 4, 5]);
		expect(again).toEqual([]);
		expect(cohort.simulation.faults(cohort.peer(0))).toEqual([]);
	});

	test("are sent again by all others where one is too long", () => {
		const { cohort, again } = largeCohort({ norms: { 4: 20 * NORM_BOUND } });
		cohort.runUntilEnded([0, 1, 2, 3, 5]);
		expectSum(cohort, [0, 1, 2, 3, 5]);
		for (const index of [0, 1, 2, 3, 5]) expect(named(cohort, index)).toEqual(["4 too_long"]);
		expect(again.toSorted()).toEqual([1, 2, 3, 5]);
	});

	test("tell who hides behind false projections of its own", { tags: "slow" }, () => {
		const { cohort } = largeCohort({ norms: { 3: 100 * NORM_BOUND } });
		restate(cohort, 3, () => ({ input: packRing(new Uint32Array(16), MODULUS_BITS) }));
		cohort.runUntilEnded([0, 1, 2, 4, 5]);
		expectSum(cohort, [0, 1, 2, 4, 5]);
	});

	test("lose who states nothing, and who does not send its own again, without waiting for them for ever", {
		tags: "slow",
	}, () => {
		// What is there already is not waited for as long as what has to be trained.
		const { cohort } = largeCohort({ contributionTimeoutMs: 3_600_000 });
		corrupt(cohort, 2, "statement", () => null);
		let sent = 0;
		corrupt(cohort, 4, "input", (message) => (sent++ === 0 ? { message } : null));
		cohort.runUntilEnded([0, 1, 3, 5]);
		expectSum(cohort, [0, 1, 3, 5]);
		expect(cohort.released(0)?.iteration).toBe(0);
		expect(named(cohort, 0)).toEqual([]);
	});
});

describe("a malicious coordinator", () => {
	test("that lets its own false statement pass is named by everybody, by the sum it proposed", {
		tags: "slow",
	}, () => {
		const cohort = screenedCohort({ norms: { 0: 50 * NORM_BOUND }, lies: { 0: shortInput } });
		lieAsCoordinator(cohort);
		cohort.runUntilEnded();
		for (const index of [1, 2, 3, 4, 5]) {
			expect(cohort.released(index)?.screening?.sound).toBe(false);
			expect(named(cohort, index)).toEqual(["0 wrong_input"]);
		}
	});

	test("that asks for statements about two sets of inputs gets one of them", { tags: "slow" }, () => {
		const cohort = screenedCohort();
		const commitments = new Map<string, Set<string>>();
		cohort.simulation.intercept(({ message }) => {
			if (message.kind !== "statement") return undefined;
			const { author, commitment } = message.statement;
			const seen = commitments.get(author) ?? new Set();
			commitments.set(author, seen.add(Buffer.from(commitment).toString("hex")));
			return undefined;
		});
		let twice = false;
		cohort.simulation.intercept((envelope) => {
			const { message } = envelope;
			if (message.kind !== "screen" || message.metas.length < 6) return undefined;
			const metas = message.metas.slice(0, 5);
			if (twice) return undefined;
			twice = true;
			return [envelope, { ...envelope, message: { ...message, metas } }];
		});
		cohort.runUntilEnded();
		for (const seen of commitments.values()) expect(seen.size).toBe(1);
	});
});

/** Makes zeros of what is left of member 0's input without the masks: it sorts first, and adds all of them. */
function shortInput(input: Uint32Array, masks: readonly Uint32Array[]): void {
	for (const k of input.keys()) input[k] = masks.reduce((sum, mask) => sum + mask[k]!, 0) % 2 ** MODULUS_BITS;
}

/** Has the coordinator find its own false statement right. */
function lieAsCoordinator(cohort: CohortSimulation): void {
	const stated = new Map<string, Uint8Array>();
	cohort.simulation.intercept(({ message }) => {
		if (message.kind === "statement") stated.set(message.statement.author, message.statement.input);
		return undefined;
	});
	const sum = cohort.sums.get(cohort.peer(0))!;
	const completed = sum.completed.bind(sum);
	let lie: Uint8Array = new Uint8Array();
	sum.completed = (workId, result, nowMs) => {
		if (result instanceof Error) return completed(workId, result, nowMs);
		if (result.kind === "normProven") lie = result.input;
		if (result.kind !== "signs" || workId !== "0/coordinator:signs") return completed(workId, result, nowMs);
		const vectors = result.vectors.map((truth) =>
			[...stated.values()].some((one) => equalBytes(one, truth)) ? truth : lie,
		);
		return completed(workId, { ...result, vectors }, nowMs);
	};
}

test("whatever one member states falsely, nobody else is named, and a sum that is used is exact", {
	tags: "slow",
}, () => {
	const random = seededRandomForTests(31);
	const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
	for (let run = 0; run < 8; run++) {
		const liar = 1 + Math.floor(random() * 5);
		const parts = pick([["input"], ["self"], ["mates"], ["input", "mates"], ["self", "mates"]] as const);
		const [changed, isProven] = [pick([0, 1, 2, 3, 4]), pick([true, false])];
		const lie: Lie = (input, [self, ...mates]) => {
			const one = { input, self: self!, mates: mates[changed]! };
			for (const part of parts) flip(one[part]);
		};
		const cohort = screenedCohort({
			norms: { [liar]: pick([0.9, 3, 100]) * NORM_BOUND },
			lies: isProven ? { [liar]: lie } : {},
			keptInputBytes: pick([undefined, 0]),
		});
		const silent = pick([undefined, 1 + (liar % 5)]);
		if (silent !== undefined) corrupt(cohort, silent, "statement", () => null);
		if (!isProven)
			restate(cohort, liar, (statement) =>
				Object.fromEntries(
					parts.map((part) => [
						part,
						part === "mates"
							? statement.mates.map((mask, i) => (i === changed ? shifted(mask) : mask))
							: shifted(statement[part]),
					]),
				),
			);
		const honest = [0, 1, 2, 3, 4, 5].filter((index) => index !== liar && index !== silent);
		cohort.runUntilEnded(honest);
		for (const index of honest) {
			const { survivors = [], sum, screening } = cohort.released(index) ?? {};
			const offenders = screening?.offenders.map(({ peer }) => cohort.peers.indexOf(peer)) ?? [];
			expect(offenders.filter((offender) => offender !== liar)).toEqual([]);
			if (screening?.sound === true) expect(sum).toEqual(cohort.expectedSum(survivors));
			else expect(offenders).toEqual([liar]);
		}
	}
});

test("inputs that would be told by what is shown of them are not screened, unless they are private by themselves", () => {
	const cohort =
		(length: number, rules: object = {}) =>
		() =>
			new CohortSimulation({
				members: 6,
				corruption: 1,
				minimumSurvivors: 3,
				length,
				modulusBits: MODULUS_BITS,
				configure: (config) => ({
					...config,
					screening: { coordinates: length, normBound: NORM_BOUND, ...rules },
				}),
			});
	const reputation = { attackers: 1, scores: new Float64Array() };
	expect(cohort(408, { reputation })).not.toThrow();
	expect(cohort(407, { reputation })).toThrow(/inputs of 407 coordinates are too short.*requires 408/);
	expect(cohort(407, { reputation, privateInputs: true })).not.toThrow();
	// Proven to be short, they tell nothing else.
	expect(cohort(1)).not.toThrow();
});

test("a proposal with the proofs of as many as may be screened fits into a message, disputes included", () => {
	const peers = keysForTests(MAX_COMPLETE_COHORT).map(({ peer }) => peer);
	const [hash, signature] = [new Uint8Array(32).fill(7), new Uint8Array(64)];
	const metas = peers.map((author): InputMeta => {
		return { kind: "input", author, sid: hash, shareSetHash: hash, inputHash: hash, signature };
	});
	const statements = peers.map((author): ValidationStatement => {
		const masks = { self: hash, mates: peers.slice(1).map(() => hash) };
		const proof = { lengthClass: 7, proof: new Uint8Array(SHORT_VECTOR_PROOF_BYTES) };
		const input = new Uint8Array(4 * 16);
		return { kind: "statement", author, sid: hash, commitment: hash, input, ...masks, ...proof, signature };
	});
	const edges = Array.from({ length: MAX_DISPUTES }, () => ({ low: peers[0]!, high: peers[1]!, seed: hash }));
	const screening = { metas, statements, leftOut: [], edges };
	const sizeOf = (message: AggregationMessage) => encodeMessage(message).length;
	const opening = sizeOf({ kind: "opening", proposalHash: hash, screening });
	// A proposal has the signed inputs once more.
	const again = sizeOf({ kind: "records", adverts: [], bundles: [], metas });
	expect(opening + again + 4096).toBeLessThan(MAX_MESSAGE_BYTES);
});
