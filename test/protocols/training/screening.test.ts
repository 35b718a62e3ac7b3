/** Jobs whose inputs are screened: an offender is out for good, a bad sum is not applied, a crash loses nothing. */
import { expect, test } from "vitest";
import type { ValidationRules } from "#protocols/aggregation/configuration/validationRules.ts";
import type { ValidationStatement } from "#protocols/aggregation/wire/messages.ts";
import { signStatement } from "#protocols/aggregation/wire/statements.ts";
import { drawnBeacon, JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const LENGTH = 20;
/** What contributionOf makes is shorter: 20 coordinates of at most 255,000. */
const NORM_BOUND = 255_000 * Math.sqrt(LENGTH);

/** With it everybody is told projections of every input, and leaves nobody out for them yet. */
const TELLING = { reputation: { attackers: 1, scores: new Float64Array() } };

const KEY = new Uint8Array(32).fill(6);

function screenedJob(settings: JobSimulationOptions, rules: Partial<ValidationRules> = {}): JobSimulation {
	return new JobSimulation({
		members: 6,
		corruption: 1,
		minimumSurvivors: 3,
		...settings,
		configure: (options) => ({
			...options,
			modulusBits: 32,
			beaconKey: () => KEY,
			screening: () => ({ coordinates: LENGTH, privateInputs: true, normBound: NORM_BOUND, ...rules }),
		}),
	});
}

/** Not the first coordinator. */
const OFFENDER = 2;
const tooLong = () => new Uint32Array(LENGTH).fill(40_000_000);

test("an offender is out of the sum at once, and of every later round by certificate", {
	tags: "slow",
}, () => {
	const job = screenedJob({ contribution: (index) => (index === OFFENDER ? tooLong() : undefined) });
	job.run();
	const results = job.check();
	expect(results.map(({ outcome }) => outcome)).toEqual(["released", "released", "released"]);
	for (const { survivors, excluded } of results) {
		expect(survivors).toHaveLength(5);
		expect(survivors).not.toContain(job.peer(OFFENDER));
		expect(excluded).toEqual([job.peer(OFFENDER)]);
	}
	const accusations = job.faultCodes(1).filter((code) => code === "aggregation.too_long");
	expect(accusations).toHaveLength(1);
	expect(job.outputs(OFFENDER, "withdrawn").map(({ code }) => code)).toEqual([
		"training.excluded",
		"training.excluded",
	]);
});

test("an offender that coordinates goes on coordinating, and is out of the sums all the same", {
	tags: "slow",
}, () => {
	let coordinator = -1;
	const job = screenedJob({ contribution: (index) => (index === coordinator ? tooLong() : undefined) });
	coordinator = job.coordinator;
	job.run();
	for (const { survivors, excluded, outcome, attempt } of job.check()) {
		expect([outcome, attempt]).toEqual(["released", 0]);
		expect(survivors).toHaveLength(5);
		expect(excluded).toEqual([job.peer(coordinator)]);
	}
	expect(job.job(0).coordinator).toBe(job.peer(coordinator));
});

test("nobody is excluded where all keep to the bound", { tags: "slow" }, () => {
	const job = screenedJob({ rounds: 2 });
	job.run();
	for (const { survivors, excluded } of job.check()) {
		expect(survivors).toHaveLength(6);
		expect(excluded).toBeUndefined();
	}
});

test("a sum that rests on a lie is void, and its author out of the rounds that follow", () => {
	const job = screenedJob({}, TELLING);
	job.rewrite(OFFENDER, "statement", ({ statement: { signature: _, author: __, ...fields } }) => {
		const self = fields.self.map((byte, i) => (i === 0 ? byte ^ 1 : byte));
		const statement = signStatement<ValidationStatement>(job.keys[OFFENDER]!, { ...fields, self });
		return { kind: "statement", statement };
	});
	job.run();
	const results = job.check();
	expect(results.map(({ outcome }) => outcome)).toEqual(["void", "released", "released"]);
	expect(results[0]).toMatchObject({ beaconKey: KEY, beacon: drawnBeacon(KEY, 0) });
	for (const { excluded } of results) expect(excluded).toEqual([job.peer(OFFENDER)]);
});

test.each(["screen", "statement", "propose", "notarized", "decided", "opening"])(
	"a coordinator that dies at the first %s leaves one chain of results, without the offender",
	{ tags: "slow" },
	(kind) => {
		const job = screenedJob({
			rounds: 2,
			contribution: (index) => (index === OFFENDER ? tooLong() : undefined),
		});
		let crashed: number | undefined;
		job.onSend(kind, () => {
			crashed = job.coordinator;
			job.crash(crashed);
		});
		job.run();
		const results = job.check();
		expect(results).toHaveLength(2);
		for (const { survivors } of results) expect(survivors).not.toContain(job.peer(OFFENDER));
		expect(results.at(-1)?.excluded ?? []).toEqual([job.peer(OFFENDER)]);
	},
);

test("those who are not asked judge the screening too: a selection may be smaller than a quorum", {
	tags: "slow",
}, () => {
	const minimumSurvivors = 3;
	const job = new JobSimulation({
		members: 8,
		corruption: 1,
		minimumSurvivors,
		rounds: 4,
		contribution: (index) => (index === OFFENDER ? tooLong() : undefined),
		configure: (options) => ({
			...options,
			modulusBits: 32,
			screening: () => ({ coordinates: LENGTH, privateInputs: true, normBound: NORM_BOUND }),
			selection: {
				choice: { strategy: "fair", size: 4, overselection: 0 },
				characteristics: new Map(),
				minimumSurvivors,
			},
		}),
	});
	job.run();
	const results = job.check();
	expect(results).toHaveLength(4);
	for (const { outcome, attempt, survivors } of results) {
		expect([outcome, attempt]).toEqual(["released", 0]);
		expect(survivors.length).toBeLessThan(5);
		expect(survivors).not.toContain(job.peer(OFFENDER));
	}
	expect(results.at(-1)?.excluded).toEqual([job.peer(OFFENDER)]);
});

test("no more than three screenings reveal something of an input: then the round is given up, and the next begins elsewhere", () => {
	const job = screenedJob({ rounds: 2 }, TELLING);
	const stated = new Set<number>();
	const leaders: number[] = [];
	job.simulation.intercept(({ from, message }) => {
		const kind = job.kind(message);
		if (message.kind !== "sum" || message.round !== 0) return undefined;
		if (kind === "statement" && message.message.kind === "session") stated.add(message.message.iteration);
		if (kind !== "propose") return undefined;
		if (leaders.at(-1) !== job.peers.indexOf(from)) leaders.push(job.peers.indexOf(from));
		return [];
	});
	job.run(600_000);
	const [first, second] = job.check();
	expect([...stated]).toEqual([0, 1, 2]);
	expect(first).toMatchObject({ outcome: "void", attempt: 3, beaconKey: KEY, beacon: drawnBeacon(KEY, 0) });
	expect(first?.lost).toBeUndefined();
	expect(second).toMatchObject({ outcome: "released", attempt: 0 });
	expect(leaders).toHaveLength(3);
	expect(leaders).not.toContain(job.peers.indexOf(second?.coordinator ?? ""));
});

test("a field that a value's hash leaves out cannot be added to a round that is given up", () => {
	const job = screenedJob({ rounds: 1 }, TELLING);
	job.simulation.intercept((envelope) => {
		const { message } = envelope;
		if (job.kind(message) === "propose") return [];
		if (message.kind !== "sum" || message.message.kind !== "decision") return undefined;
		const { values } = message.message;
		const added = values.flatMap((value) =>
			value.givenUp === undefined ? [] : [{ ...value, generation: 9 }],
		);
		return [
			{
				...envelope,
				message: { ...message, message: { ...message.message, values: [...values, ...added] } },
			},
		];
	});
	job.run(600_000);
	expect(job.check().map(({ outcome, generation }) => [outcome, generation])).toEqual([["void", undefined]]);
});

test("no round is given up while too few sites are there for any sum", { tags: ["slow", "core"] }, () => {
	// Only a round whose screenings reveal something is ever given up.
	const job = screenedJob({ rounds: 2, minimumSurvivors: 6 }, TELLING);
	job.simulation.at(1, () => job.crash(5));
	job.run(3_600_000, () => false);
	expect(job.results()).toEqual([]);
	job.restart(5);
	job.run(4_000_000);
	for (const result of job.check()) expect(result.outcome).toBe("released");
});
