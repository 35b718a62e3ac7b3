/** The planning service over a real ledger and its real worker thread. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Privacy } from "#node/analysis/privacy/privacyService.ts";
import type { CallContext } from "#node/api/call.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { roundEvent } from "#src/privacy/accounting/calibration.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { partsIn, unread } from "../../data/reading.ts";

const DAY = 86_400_000;
const START = Date.parse("2026-01-01T00:00:00Z");
const context: CallContext = {
	caller: { tokenId: "t", tokenName: "officer", role: "privacy_officer" },
	signal: new AbortController().signal,
};
const description = {
	name: "small",
	label: { kind: "class" as const, column: "y", classes: ["a", "b"] },
	features: { count: 12, bounds: [-1, 1] as [number, number], scale: "symmetric" as const },
};
const event = roundEvent(0.02, 2);
const clock = { atMs: START };
let directory: string;
let budgets: Budgets;
let privacy: Privacy;
const logged: unknown[] = [];

beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-privacy-"));
	const random = seededRandomForTests(8);
	const header = [...Array.from({ length: 12 }, (_, i) => `x${i}`), "y"].join();
	const rows = Array.from({ length: 100 }, (_, row) =>
		[...Array.from({ length: 12 }, () => (2 * random() - 1).toFixed(3)), row % 2 === 0 ? "a" : "b"].join(),
	);
	const path = join(directory, "small.csv");
	await writeFile(path, `${[header, ...rows].join("\n")}\n`);
	let sequence = 0;
	budgets = new Budgets({
		journal: { append: async () => sequence++ },
		records: [],
		defaults: { epsilon: 2, delta: 1e-6 },
		nowMs: () => clock.atMs,
	});
	await budgets.openAccount("small");
	for (let day = 0; day < 10; day++) {
		clock.atMs = START + day * DAY;
		for (let round = 0; round < 10; round++) {
			const chargeId = `job-${day}-${round}`;
			const charge = {
				dataset: "small",
				jobId: `job-${day}`,
				round,
				chargeId,
				attempt: 0,
				event,
				extraDelta: 0,
			};
			await budgets.charge([{ ...charge, partition: "train" }]);
		}
	}
	clock.atMs = START + 10 * DAY;
	const registered = {
		name: "small",
		path,
		source: "inline",
		description,
		splitKey: new Uint8Array(32),
		trainingRows: 80,
		heldOutRows: 20,
		capacity: 150,
		columns: [],
		addedAt: "2026-01-01T00:00:00Z",
	};
	privacy = new Privacy({
		auditLog: { append: async (entry) => logged.push(entry) as never },
		ledger: budgets.ledger,
		datasets: {
			get: (name) =>
				name === "small"
					? registered
					: name === "held"
						? { ...registered, name, path: "trainer://ward" }
						: undefined,
			parts: () => partsIn(unread(path), description, registered.splitKey),
		},
		nowMs: () => clock.atMs,
	});
});
afterAll(async () => {
	await privacy.stop();
	await rm(directory, { recursive: true, force: true });
});

describe("planning", () => {
	it("divides a budget over phases", { tags: "slow" }, async () => {
		const phase = { rounds: 4, samplingProbability: 1, sensitivity: 1, weight: 1 };
		const phases = [
			{ ...phase, name: "early" },
			{ ...phase, name: "late", weight: 16 },
		];
		const plan = await privacy.plan(
			{ epsilon: 1, delta: 1e-6, strategy: "optimal", ratio: 1, phases },
			context,
		);
		expect(plan.epsilon).toBeLessThanOrEqual(1);
		expect(plan.phases[0]!.noiseMultiplier / plan.phases[1]!.noiseMultiplier).toBeCloseTo(
			Math.sqrt(4 / 1),
			2,
		);
	});

	it("costs rounds without charging them, and agrees with the ledger on what fits", async () => {
		const before = budgets.ledger.totals.spent("small").epsilon;
		const ask = (rounds: number) =>
			privacy.cost({ dataset: "small", samplingProbability: 0.02, noiseMultiplier: 2, rounds }, context);
		const some = await ask(50);
		expect(some.before).toBeCloseTo(before, 9);
		expect(some.fits).toBe(true);
		expect((await ask(some.largestRounds)).fits).toBe(true);
		expect((await ask(some.largestRounds + 1)).fits).toBe(false);
		expect(budgets.ledger.totals.spent("small").epsilon).toBeCloseTo(before, 12);
	});

	it("plans for a person at several organizations", { tags: "slow" }, async () => {
		// Without sampling, three organizations triple the sensitivity.
		const target = { epsilon: 1, delta: 1e-6 };
		const phases = [{ name: "all", rounds: 4, samplingProbability: 1, sensitivity: 1, weight: 1 }];
		const settings = { records: 1000, parameters: 10, utilityLimit: 1, clipping: [{ norm: 1, signal: 0.3 }] };
		const grid = { samplingProbabilities: [1], rounds: [4], frontier: [] };
		const noiseAt = async (sitesPerPerson: number) => {
			const asked = { ...target, sitesPerPerson };
			const plan = await privacy.plan({ ...asked, strategy: "optimal", ratio: 1, phases }, context);
			const { best } = await privacy.optimize({ ...asked, ...settings, ...grid }, context);
			expect(best.noiseMultiplier / plan.phases[0]!.noiseMultiplier).toBeCloseTo(1, 3);
			return best.noiseMultiplier;
		};
		expect((await noiseAt(3)) / (await noiseAt(1))).toBeCloseTo(3, 2);
	});

	it("costs a person at several organizations against the fuller partition", { tags: "slow" }, async () => {
		await budgets.openAccount("tested");
		const charge = {
			dataset: "tested",
			jobId: "test",
			round: 0,
			chargeId: "test",
			attempt: 0,
			extraDelta: 0,
		};
		await budgets.charge([{ ...charge, partition: "heldOut", event: roundEvent(1, 4) }]);
		const asked = { dataset: "tested", samplingProbability: 0.02, noiseMultiplier: 4 };
		const ask = (rounds: number, sitesPerPerson = 3) =>
			privacy.cost({ ...asked, rounds, sitesPerPerson }, context);
		const { before, largestRounds } = await ask(1);
		expect(before).toBeCloseTo(budgets.ledger.totals.spent("tested").epsilon, 9);
		expect(largestRounds).toBeLessThan((await ask(1, 1)).largestRounds / 9);
		expect((await ask(largestRounds)).fits).toBe(true);
		expect((await ask(largestRounds + 1)).fits).toBe(false);
	});

	it("forecasts the end of the budget from the charges' times", async () => {
		const forecast = await privacy.forecast({ dataset: "small", windowDays: 10.5 }, context);
		expect(forecast.recentCharges).toBe(100);
		expect(forecast.epsilonSpent).toBeCloseTo(budgets.ledger.totals.spent("small").epsilon, 9);
		expect(Date.parse(forecast.exhaustedAt!)).toBeGreaterThan(clock.atMs);
		expect(forecast.course.at(-1)!.epsilon).toBeGreaterThan(forecast.epsilonLimit);
	});

	it("optimizes noise and says what would meet a limit that is missed", async () => {
		const found = await privacy.optimize(
			{
				epsilon: 1,
				delta: 1e-6,
				records: 1000,
				parameters: 100_000,
				utilityLimit: 0.1,
				clipping: [{ norm: 1, signal: 0.3 }],
				samplingProbabilities: [0.1, 1],
				rounds: [10, 100],
				frontier: [0.5, 4],
			},
			context,
		);
		expect(found.meetsLimit).toBe(false);
		expect(found.wouldMeet!.records).toBeGreaterThan(1000);
		expect(found.frontier.map(({ epsilon }) => epsilon)).toEqual([0.5, 4]);
	});

	it("agrees with the ledger after the limit was raised, whose filter keeps its weights", async () => {
		const limits = { type: "limits" as const, account: "small", epsilonLimit: 6, deltaLimit: 1e-6 };
		await budgets.change(limits, "officer");
		const forecast = await privacy.forecast({ dataset: "small", windowDays: 10.5 }, context);
		expect(forecast.epsilonLimit).toBe(6);
		expect(forecast.epsilonSpent).toBeCloseTo(budgets.ledger.totals.spent("small").epsilon, 9);
	});

	it("knows no other data sets", async () => {
		await expect(privacy.forecast({ dataset: "none", windowDays: 1 }, context)).rejects.toThrowError(
			/no dataset/,
		);
	});
});

describe("an audit of a job on the node's own records", () => {
	const spec = {
		name: "job",
		technique: "federated_learning",
		data: { set: "elsewhere", description },
		model: { kind: "multilayer_perceptron", hidden: [24] },
		training: { rounds: 3, expectedBatch: 50 },
		privacy: { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 1 },
	};
	const params = {
		dataset: "small",
		spec,
		attacker: "sums" as const,
		canaries: 300,
		participants: 3,
		corruption: 0,
		significance: 1e-6,
	};

	it("trains with canaries in the worker and finds no violation in a sound job", {
		tags: "slow",
	}, async () => {
		const result = await privacy.audit(params, context);
		expect(result).toMatchObject({ canaries: 300, rounds: 3, violated: false });
		expect(result.claimedEpsilon).toBeLessThanOrEqual(8);
		expect(result.claimedEpsilon).toBeGreaterThan(7);
	});

	it("logs its verdict without the exact number of records", { tags: "slow" }, async () => {
		const result = await privacy.audit({ ...params, attacker: "model" }, context);
		expect(result.canaries).toBeLessThan(100);
		expect(logged.at(-1)).toMatchObject({
			type: "observed.attack",
			dataset: "small",
			facts: { attacker: "model", canaries: 120, violated: false },
		});
	});

	it("audits the job of `althing train`", { tags: "slow" }, async () => {
		const trained = {
			...spec,
			technique: "differential_privacy",
			model: { kind: "additive", cells: 64 },
			training: { rounds: 50, finalEvaluationShare: 1 },
			privacy: { epsilon: 1, samplingRate: 1 },
		};
		const result = await privacy.audit({ ...params, spec: trained, participants: undefined }, context);
		expect(result).toMatchObject({ canaries: 300, rounds: 50, violated: false, inconclusive: false });
	});

	it("refuses records that a trainer holds, by its name", async () => {
		await expect(privacy.audit({ ...params, dataset: "held" }, context)).rejects.toThrowError(
			/Dataset held is held by trainer ward/,
		);
	});

	it("refuses a job without a claim", async () => {
		const open = { ...spec, privacy: { mechanism: "none" }, training: { rounds: 3 } };
		await expect(privacy.audit({ ...params, spec: open }, context)).rejects.toThrowError(
			/no privacy mechanism/,
		);
	});
});

describe("when the budgets of all data sets are gone", () => {
	const endOf = async (account: string, windowDays = 30) =>
		(await privacy.exhaustion({ windowDays }, context)).accounts.find((end) => end.account === account)
			?.exhaustedAt;

	it("is each one's forecast, also after its limit has changed", async () => {
		const ends = [];
		for (const epsilonLimit of [2, 3]) {
			await budgets.change({ type: "limits", account: "small", epsilonLimit, deltaLimit: 1e-6 }, "officer");
			const { exhaustedAt } = await privacy.forecast({ dataset: "small", windowDays: 30 }, context);
			expect(await endOf("small")).toBe(exhaustedAt);
			ends.push(Date.parse(exhaustedAt!));
		}
		expect(ends[1]).toBeGreaterThan(ends[0]!);
	});

	it("is not said of one that was not charged lately", async () => {
		expect(await endOf("small", 0.5)).toBeUndefined();
	});
});

describe("when data sets below a tighter account are gone", () => {
	/** A clinic with a busy ward, one half as busy and an idle one. @returns what makes one day's charges */
	async function clinic(name: string, settings: object) {
		const usual = {
			type: "open",
			deltaLimit: 1e-6,
			composition: "adaptive",
			children: "sequential",
		} as const;
		await budgets.change({ ...usual, account: name, kind: "unit", epsilonLimit: 2, ...settings }, "officer");
		for (const account of ["busy", "calm", "idle"].map((ward) => `${name}-${ward}`))
			await budgets.change({ ...usual, account, kind: "dataset", parent: name, epsilonLimit: 9 }, "officer");
		const cost = { partition: "train", event: roundEvent(1, 20), extraDelta: 0, attempt: 0 } as const;
		return (round: number) =>
			budgets.charge(
				["busy", "busy", "calm"].map((ward, i) => ({
					...cost,
					dataset: `${name}-${ward}`,
					jobId: `${name}-${i}`,
					round,
					chargeId: `${name}-${i}-${round}`,
				})),
			);
	}
	const endsIn = async (name: string) =>
		(await privacy.exhaustion({ windowDays: 1 }, context)).accounts.filter((end) => end.limitedBy === name);

	it.each([
		["sequential", ["busy", "calm", "idle"]],
		["disjoint", ["busy", "calm"]],
	])("is the day on which the ledger refuses: %s", async (children, wards) => {
		const chargeDay = await clinic(children, { children });
		await chargeDay(0);
		const ends = await endsIn(children);
		expect(ends.map(({ account }) => account)).toEqual(wards.map((ward) => `${children}-${ward}`));
		const days = Math.floor((Date.parse(ends[0]!.exhaustedAt) - clock.atMs) / DAY);
		for (let day = 1; day <= days; day++) await chargeDay(day);
		await expect(chargeDay(days + 1)).rejects.toMatchObject({ facts: { account: children } });
	});

	it("does not go by an account that is renewed before", async () => {
		await (await clinic("weekly", { renewEveryDays: 7 }))(0);
		expect(await endsIn("weekly")).toEqual([]);
	});

	it("does not go by it for a data set with a reservation", async () => {
		const chargeDay = await clinic("reserved", {});
		await budgets.change({ type: "delegate", account: "reserved-idle", epsilon: 1, delta: 1e-7 }, "officer");
		await chargeDay(0);
		expect(await endsIn("reserved")).toMatchObject([
			{ account: "reserved-busy" },
			{ account: "reserved-calm" },
		]);
	});
});
