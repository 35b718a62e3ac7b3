import fc from "fast-check";
import { expect, it } from "vitest";
import { constantWarning, qualityWarnings } from "../../../../node/cli/train/baseline.ts";
import { countQuery } from "../../../../node/training/countQuery.ts";
import { commandWith } from "../../../../node/cli/train/declaring.ts";
import { planMeasuring } from "../../../../node/data/measuring/measuringPlan.ts";
import type { RpcClient } from "../../../../node/rpc/client.ts";
import { declarationsOf } from "../../../../node/training/declarations.ts";
import { allowanceOf } from "../../../../node/training/ledgerFit.ts";
import {
	publicSize,
	schemaShareOf,
	sharesOf,
	sizeFrom,
	trainingJob,
} from "../../../../node/training/trainingJob.ts";
import { checkAnyJob, resolveSpecification } from "../../../../src/catalog/specification.ts";
import { techniqueOf } from "../../../../src/catalog/techniques.ts";
import { roundedCount } from "../../../../src/data/roundedCount.ts";
import { datasetSchemaShape } from "../../../../src/data/schema.ts";
import { composed, gaussian } from "../../../../src/privacy/accounting/events.ts";
import { gaussianNoiseMultiplier } from "../../../../src/privacy/accounting/gaussian.ts";
import { rdpOf } from "../../../../src/privacy/accounting/rdp.ts";
import { adaptiveEpsilon } from "../../../../src/privacy/budget/statement.ts";
import { planLocally } from "../../../../src/techniques/queries/local.ts";
import { parseQuerySpec } from "../../../../src/techniques/queries/spec.ts";
import type { TrainingPlan } from "../../../../src/techniques/training/plan/trainingPlan.ts";
import { sampleSize } from "../../../sampleSize.ts";

const description = datasetSchemaShape.parse({
	name: "table",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
});
const epsilons = fc.double({ min: 0.05, max: 10, noNaN: true });
const sizes = fc.integer({ min: 0, max: 89 }).map((tenths) => Math.round(10 ** (tenths / 10)));
const ALONE = { participants: 1, corruption: 0, minimumSurvivors: 1 };
const FILTER = { epsilonLimit: 10, deltaLimit: 1e-5, weights: "broad" } as const;

function measuredShares(epsilon: number, features = 1) {
	const total = { epsilon, delta: 1e-6 };
	return sharesOf(total, schemaShareOf(total, features));
}

it.each([
	[0, 0.3, 1.66],
	[7, 0.44, 1.52],
	[8, 0.46, 1.5],
	[200, 0.46, 1.5],
])("gives the schema of %i features epsilon %d of 2", (features, ofSchema, ofTraining) => {
	expect(measuredShares(2, features)).toMatchObject({
		schema: { epsilon: ofSchema },
		sizeEpsilon: 0.04,
		training: { epsilon: ofTraining },
	});
});

it("sizes a job for which the ledger states at most the command's epsilon, and not far less", {
	tags: "slow",
	timeout: 240_000,
}, () => {
	const filters = fc.constantFrom(FILTER, { epsilonLimit: 50, deltaLimit: 1e-7, weights: "peaked" } as const);
	const models = fc.constantFrom(undefined, undefined, "boosted_trees" as const);
	fc.assert(
		fc.property(
			sizes,
			fc.constantFrom(0.1, 0.5, 1, 2, 8),
			filters,
			models,
			(rows, epsilon, filter, model) => {
				const { schema, sizeEpsilon, training: privacy } = measuredShares(epsilon);
				const request = {
					header: ["age", "y"],
					label: "y",
					declared: new Map(),
					publicRows: rows,
					...schema,
				};
				const measured = planMeasuring(request).noiseMultiplier;
				const allowance = allowanceOf(epsilon, filter, { sizeEpsilon, measured });
				const job = trainingJob(
					"table",
					description,
					{ model },
					{ privacy, size: publicSize(rows), allowance },
				);
				const spec = resolveSpecification(checkAnyJob(job));
				const technique = techniqueOf(spec);
				const counting = planLocally(parseQuerySpec(countQuery(description, sizeEpsilon))).event;
				const stated = technique.jobPlan(spec, ALONE, technique.plan(spec, ALONE)).total.map(({ event }) => {
					const loss = { curve: rdpOf(composed(gaussian(measured), counting, event)), slackDelta: 0 };
					return adaptiveEpsilon(
						loss,
						{ epsilon: filter.epsilonLimit, delta: filter.deltaLimit },
						filter.weights,
					);
				});
				expect(job.privacy.epsilon).toBeLessThanOrEqual(privacy.epsilon);
				expect(Math.max(...stated)).toBeLessThanOrEqual(epsilon);
				expect(Math.max(...stated)).toBeGreaterThan(0.8 * epsilon);
			},
		),
		{
			seed: 1,
			numRuns: sampleSize(24),
			endOnFailure: true,
			examples: [
				[1_600_000, 2, FILTER, undefined],
				[800_000_000, 2, FILTER, undefined],
				[800_000_000, 0.1, FILTER, undefined],
				[800_000_000, 8, FILTER, undefined],
			],
		},
	);
});

it("plans a job of epsilon 30, and refuses one whose delta cannot be guaranteed", { timeout: 60_000 }, () => {
	const plan = (epsilon: number) => {
		const allowance = allowanceOf(2 * epsilon, FILTER, { sizeEpsilon: 1 });
		const terms = { privacy: { epsilon, delta: 1e-6 }, size: publicSize(1000), allowance };
		const spec = resolveSpecification(checkAnyJob(trainingJob("table", description, {}, terms)));
		return techniqueOf(spec).jobPlan(spec, ALONE, techniqueOf(spec).plan(spec, ALONE));
	};
	expect(plan(30).rounds).toBe(100 + 1);
	expect(() => plan(60)).toThrow(/cannot be guaranteed/);
});

it("refuses an epsilon that the ledger cannot state, whatever the noise", () => {
	const { training: privacy } = measuredShares(0.05);
	const allowance = allowanceOf(0.05, FILTER, { sizeEpsilon: 0.06 });
	expect(() => trainingJob("table", description, {}, { privacy, size: publicSize(1000), allowance })).toThrow(
		expect.objectContaining({ code: "train.epsilon_too_small" }),
	);
});

it("sizes a job that the node accepts, for any size, split and likely noise, without the node's own figure", {
	tags: "slow",
	timeout: 120_000,
}, () => {
	const noises = fc.double({ min: -14, max: 14, noNaN: true });
	const models = fc.constantFrom(undefined, "boosted_trees" as const);
	fc.assert(
		fc.property(
			sizes,
			fc.constantFrom(0.5, 0.8, 1),
			epsilons,
			noises,
			models,
			(rows, share, epsilon, noise, model) => {
				const { sizeEpsilon, training: privacy } = measuredShares(epsilon);
				const size = sizeFrom(
					[rows / 2 + noise / sizeEpsilon, rows / 2 + noise / sizeEpsilon],
					sizeEpsilon,
					0,
				);
				const allowance = allowanceOf(epsilon, FILTER, { sizeEpsilon });
				const spec = resolveSpecification(
					checkAnyJob(trainingJob("table", description, { model }, { privacy, size, allowance })),
				);
				const own = {
					description,
					trainingRows: roundedCount(Math.ceil(share * rows)),
					heldOutRows: 0,
					submitted: true,
				};
				expect(techniqueOf(spec).unfit(spec, own)).toBeUndefined();
			},
		),
		{ seed: 1, numRuns: 50 },
	);
	expect(sizeFrom([100], 1, 80_000).maxTrainingRows).toBe(80_000);
});

it("gives the final model the whole held-out budget", {
	timeout: 60_000,
}, () => {
	const shares = measuredShares(2);
	const terms = {
		privacy: shares.training,
		size: publicSize(400),
		allowance: allowanceOf(2, FILTER, shares),
	};
	const job = trainingJob("table", description, {}, terms);
	const spec = resolveSpecification(checkAnyJob(job));
	const { final, evaluations } = techniqueOf(spec).plan(spec, ALONE) as TrainingPlan;
	expect(evaluations).toBe(0);
	const { epsilon, delta } = job.privacy;
	expect(final!.noiseMultiplier / gaussianNoiseMultiplier(epsilon, delta)).toBeCloseTo(1, 1);
});

it("divides epsilon and delta without a remainder", () => {
	fc.assert(
		fc.property(epsilons, fc.option(fc.nat(30)), (epsilon, features) => {
			const { schema, sizeEpsilon, training } =
				features === null ? sharesOf({ epsilon, delta: 1e-6 }, undefined) : measuredShares(epsilon, features);
			expect(schema.epsilon + sizeEpsilon + training.epsilon).toBeCloseTo(epsilon, 9);
			expect(schema.delta + training.delta).toBeCloseTo(1e-6, 15);
		}),
		{ seed: 1 },
	);
});

it("warns of a model that predicts one class all over the schema", async () => {
	const warning = (fromAge: number) => {
		const call = async (_: string, { rows }: { rows: [number][] }) => ({
			classes: rows.map(([age]) => (age > fromAge ? "yes" : "no")),
		});
		return constantWarning({ call } as unknown as RpcClient, "job", description);
	};
	expect(await warning(110)).toMatch(/predicts "no" for each of 500/);
	expect(await warning(90)).toBeUndefined();
});

it("probes a model of many classes unless it ranks better than chance", async () => {
	const client = { call: async () => ({ classes: ["a"] }) } as unknown as RpcClient;
	const schema = datasetSchemaShape.parse({
		...description,
		label: { kind: "class", column: "y", classes: ["a", "b", "c"] },
	});
	const lucky = {
		job: "job",
		testRecords: 300,
		accuracy: 0.9,
		accuracyInterval: [0.88, 0.92],
		majorityAccuracy: 0.7,
	} as const;
	expect(await qualityWarnings(client, lucky, schema)).toEqual([expect.stringContaining('predicts "a"')]);
	expect(await qualityWarnings(client, { ...lucky, aucInterval: [0.7, 0.8] }, schema)).toEqual([]);
	expect(await qualityWarnings(client, lucky, description)).toEqual([]);
});

const HEADER = ["age", "a=b", "born", "ward", "y"];

it("reads bounds, dates and quoted categories from flags", () => {
	const flags = {
		label: "y",
		bounds: ["a=b=-1.5,2e3", "born=1920-01-01,2030-12-31"],
		categories: ['ward=east, "a,b"'],
		ignore: ["age"],
	};
	expect(Object.fromEntries(declarationsOf(flags, HEADER))).toEqual({
		"a=b": { kind: "number", bounds: [-1.5, 2000] },
		born: { kind: "date", bounds: ["1920-01-01", "2030-12-31"] },
		ward: { kind: "category", values: ["east", "a,b"] },
		age: { kind: "ignored" },
	});
});

it.each([
	...[
		"age",
		"age=",
		"age=5",
		"age=5,5",
		"age=9,1",
		"age=0,1,2",
		"age=0,1e99",
		"age=MIN,MAX",
		"y=2000-01-01,2001-01-01",
	].map((text) => ({ bounds: [text] })),
	...["y=yes", "ward=a,a", "ward=a,,b", "ward="].map((text) => ({ categories: [text] })),
	{ ignore: ["y"] },
	{ bounds: ["age=0,1"], ignore: ["age"] },
])("refuses the declaration %j", (flags) => {
	expect(() => declarationsOf({ label: "y", ...flags }, HEADER)).toThrow(
		expect.objectContaining({ code: "train.bad_declaration" }),
	);
});

it("names the next command with the schema file in place of the declarations", () => {
	const args = ["train", "Ann's table.csv", "--bounds", "age=0,110", "--ignore=id", "--label", "y"];
	expect(commandWith(args, "/a b/t.yaml")).toMatch(
		/althing train 'Ann'\\''s table.csv' --label y --description '\/a b\/t.yaml'$/,
	);
});
