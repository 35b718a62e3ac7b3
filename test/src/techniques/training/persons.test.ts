/** The job keys, plan and charges of training with the person as the unit of privacy. */
import { describe, expect, it } from "vitest";
import { simulatedJob } from "#src/analysis/simulation/simulatedJob.ts";
import type { TotalCharge } from "#src/jobs/charges.ts";
import { composed, gaussian, selfComposed } from "#src/privacy/accounting/events.ts";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import type { JobSpec } from "#src/techniques/training/job/jobSchema.ts";
import { roundsAPass, streamedWork } from "#src/techniques/training/local/streamedRound.ts";
import { totalCharges, trainingCharges } from "#src/techniques/training/plan/charges.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { training } from "#src/techniques/training/technique.ts";
import { digitsJob, WHO } from "./federation.ts";
import { visitsJob } from "./visits.ts";

const sampled = { samplingRate: 0.1 };
const local = { ...sampled, mechanism: "site_gaussian" };
const steps = { rounds: 4, expectedBatch: 100, finalEvaluationShare: 0.8 };
const localSteps = { training: { ...steps, algorithm: "fedavg" } };

describe("the job", () => {
	it("states its unit and bounds", () => {
		const spec = visitsJob(sampled);
		expect(training.traits(spec).promise?.person).toEqual({ rowsPerPerson: 8, sitesPerPerson: 1 });
		expect(training.disclosure(spec).items.find(({ id }) => id === "held_out_metrics")).toMatchObject({
			what: expect.stringContaining("held-out persons"),
			protection: { unit: "person" },
		});
		const outcome = { answer: undefined, contributors: 0, nameOf: String };
		expect(JSON.stringify(training.present!(spec, outcome))).toMatch(/up to 8 rows.*persons equally/);
	});

	it("covers the organization with unit client, and neither with unit record", () => {
		const client = visitsJob({ unit: "client" }, { training: { expectedBatch: undefined } });
		expect(training.traits(client).promise).toMatchObject({ coversOrganization: true });
		expect(Object.keys(training.traits(digitsJob()).promise!)).toEqual(["mechanism", "epsilon", "delta"]);
	});

	it.each([
		[{ ...sampled, unit: "record", rowsPerPerson: 2 }, {}, "requires privacy.unit person"],
		[{ ...local, unit: "record", sitesPerPerson: 2 }, localSteps, "requires privacy.unit person"],
		[
			{ ...sampled, sitesPerPerson: 2, noiseSchedule: "adaptive", noiseRatio: 0.5 },
			{},
			"sitesPerPerson above 1",
		],
		[sampled, localSteps, "needs training.algorithm fedsgd"],
		[sampled, { personalization: { method: "clustered" }, robustness: { mode: "none" } }, "does not protect"],
		[local, { ...localSteps, personalization: { method: "pfedme" } }, "does not protect"],
		[local, { ...localSteps, personalization: { method: "fedrep" } }, "does not support site_gaussian"],
	])("refuses %j with %j", (privacy, overrides, reason) => {
		expect(() => visitsJob(privacy, overrides)).toThrow(reason);
	});

	it("is not simulated, because simulated records have no persons", () => {
		expect(() => simulatedJob(visitsJob(sampled))).toThrow("privacy.unit person cannot be simulated");
	});

	it("needs streaming memory for rowsPerPerson rows of each sampled person", () => {
		const facts = { features: 100, trainingRows: 10_000, rounds: 8, memoryMiB: 16 };
		const rounds = (rowsPerPerson: number) =>
			roundsAPass(streamedWork(visitsJob({ ...sampled, rowsPerPerson })) as never, facts);
		expect(rounds(1)).toBeGreaterThan(rounds(8));
		expect(() => rounds(16)).toThrow("rowsPerPerson");
	});
});

describe("accounting", { tags: ["core", "slow"] }, () => {
	it("at one site is that of a record, however many rows are drawn", () => {
		const [person, record] = [{ rowsPerPerson: 64 }, { unit: "record" }].map((unit) => {
			const spec = visitsJob({ ...sampled, ...unit }, { training: steps });
			const plan = planTraining(spec, WHO);
			return [plan, totalCharges(spec, plan)];
		});
		expect(person).toEqual(record);
	});

	it.each([
		["shared noise", sampled, {}],
		["correlated noise", { correlation: "tree", minimumSeparation: 2 }, {}],
		["loss reports", sampled, { selection: { strategy: "power_of_choice", size: 4, candidates: 5 } }],
		["local noise", local, localSteps],
	])(
		"at three sites spends epsilon on training and evaluation together, with %s",
		(_, privacy, overrides) => {
			const { selection, ...rest } = overrides as Partial<Pick<JobSpec, "selection">>;
			const spec = {
				...visitsJob({ ...privacy, sitesPerPerson: 3 }, { training: steps, ...rest }),
				...(selection && { selection }),
			};
			const plan = planTraining(spec, WHO);
			const rounds = Array.from({ length: steps.rounds + 1 }, (__, round) =>
				trainingCharges(spec, plan, WHO, { round, level: 0, newCycles: 1 - (round % 2), samplerDistance: 0 }),
			).flat();
			for (const charges of [rounds, totalCharges(spec, plan)]) {
				const { upper } = pldEpsilon(composed(...charges.map(({ event }) => event)), 1e-6, {
					tolerance: 2e-3,
				});
				expect(upper).toBeLessThanOrEqual(4.005);
				expect(upper).toBeGreaterThan(3.9);
			}
		},
	);

	it("at several sites charges the tails once a round, and declares their total", () => {
		const spec = visitsJob({ ...local, sitesPerPerson: 16 }, localSteps);
		const plan = planTraining(spec, WHO);
		const facts = { round: 0, level: 0, newCycles: 0, samplerDistance: 0 };
		const sum = (charges: readonly TotalCharge[]) =>
			charges.reduce((total, { extraDelta = 0 }) => total + extraDelta, 0);
		const ofRound = sum(trainingCharges(spec, plan, WHO, facts));
		const oversized = 16 * plan.localSteps * Math.exp(-32);
		expect(ofRound / oversized).toBeGreaterThan(1);
		expect(ofRound / oversized).toBeLessThan(1.01);
		expect(sum(totalCharges(spec, plan)) / ofRound).toBeCloseTo(steps.rounds, 2);
	});

	it("refuses a delta that the tails would exceed", () => {
		const planned = (rounds: number) => {
			const spec = visitsJob(
				{ samplingRate: 1, delta: 1e-10, sitesPerPerson: 16 },
				{ training: { ...steps, rounds } },
			);
			return training.jobPlan(spec, WHO, planTraining(spec, WHO));
		};
		planned(4);
		expect(() => planned(5)).toThrow("cannot be guaranteed over this many steps");
	});

	it("adds a person's sites under shared noise, and composes them under local noise", () => {
		const charged = (privacy: object, overrides: object) => {
			const spec = visitsJob({ ...privacy, sitesPerPerson: 3 }, overrides);
			const plan = planTraining(spec, WHO);
			const charges = trainingCharges(spec, plan, WHO, {
				round: 0,
				level: 0,
				newCycles: 0,
				samplerDistance: 0,
			});
			return { ...plan.noise[0]!, charges };
		};
		const shared = charged(sampled, { training: steps });
		expect(shared.charges.map(({ event }) => event)).toEqual([
			{
				kind: "binomialGaussian",
				sites: 3,
				samplingProbability: 0.1,
				noiseMultiplier: shared.noiseMultiplier,
			},
			gaussian(shared.evaluationMultiplier / 3),
		]);
		const own = charged(local, localSteps);
		expect(own.charges[1]!.event).toEqual(selfComposed(gaussian(own.evaluationMultiplier), 3));
	});
});
