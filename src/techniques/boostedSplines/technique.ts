/**
 * Boosted splines as a technique: the default model without noise. A federation trains it on exact sums from secure
 * aggregation, and a single organization on the same sums of its own records.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { sourceColumnsOf } from "../../data/derivation/derivationText.ts";
import { registeredSchemaOf } from "../../data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { described, schemaMismatch } from "../../jobs/keys/describedRecords.ts";
import { inWords, modelSetting } from "../../jobs/results/presentation.ts";
import type { Technique } from "../../jobs/technique.ts";
import { type JobTraits, PLAIN_ROUNDS } from "../../jobs/traits.ts";
import { findOpenSchemaLack } from "../queries/followedBy.ts";
import { centralForm } from "../training/central/technique.ts";
import { LOCAL_TRAINING, MAX_LEFT_OUT_SITES, SPLINE_KIND } from "../training/job/exactTraining.ts";
import { contributionTimeContradiction } from "../training/job/scheduleChoice.ts";
import { buildSplineDisclosure, keepReleasedItems } from "./disclosure.ts";
import { boundParameters, requireSupported } from "./fit/limits.ts";
import { buildFitSetting } from "./job/setting.ts";
import { type ResolvedSplineJob, type SplineJob, splineJobSchema } from "./job/splineJob.ts";
import { completePlan, hashSplineJob, planSplines, type SplinePlan } from "./rounds/splinePlan.ts";
import type { SplineAnswer } from "./validation/answer.ts";
import { addSpread, buildSection, listSplineReports } from "./validation/report.ts";

export const boostedSplines: Technique<SplineJob, ResolvedSplineJob, SplinePlan> = {
	name: "federated_learning",
	modelKinds: [SPLINE_KIND],
	trains: true,
	tracked: true,
	schema: splineJobSchema,
	validated(spec, where) {
		const contradiction = contributionTimeContradiction({ ...spec, training: { schedule: "synchronous" } });
		if (contradiction === undefined) return spec;
		throw new AlthingError("job.invalid", `${where}: ${contradiction}`, { where });
	},
	proposed: (spec, smallestCell) => ({
		...spec,
		...(smallestCell !== undefined && { smallestCell: spec.smallestCell ?? smallestCell }),
	}),
	resolved(spec, own) {
		const resolved = described(spec, own);
		requireSupported(buildFitSetting(resolved));
		if (resolved.takesFile !== undefined) requireOpenSchema(resolved);
		return resolved;
	},
	hash: hashSplineJob,
	traits: deriveTraits,
	disclosure: buildSplineDisclosure,
	showAnswer: (_spec, answer) => addSpread(answer as SplineAnswer),
	present: (spec, { answer, nameOf }) => ({
		subject: inWords(SPLINE_KIND),
		settings: [
			modelSetting(SPLINE_KIND, "without noise"),
			{ label: "smallest cell", value: String(buildFitSetting(spec).smallestCell) },
			...(spec.leaveSitesOut ? [{ label: "site validation", value: "each site is left out in turn" }] : []),
		],
		result: answer && { sections: listSplineReports(spec, answer as SplineAnswer, nameOf).map(buildSection) },
	}),
	reporting: async () => (await import("./validation/reporting.ts")).splineReporting,
	plan: planSplines,
	jobPlan: completePlan,
	unfit: schemaMismatch,
	workerTasks: async (cache) => (await import("./workerTasks.ts")).createSplineTasks(cache),
};

export const localSplines = {
	...centralForm(
		{
			...boostedSplines,
			disclosure: (spec: ResolvedSplineJob) => keepReleasedItems(buildSplineDisclosure(spec)),
		},
		splineJobSchema.omit({ takesFile: true, leaveSitesOut: true }).extend({
			technique: z
				.literal(LOCAL_TRAINING)
				.describe("Trains on this organization's records alone, without noise."),
		}),
		LOCAL_TRAINING,
	),
	title: "Single-organization training without noise",
};

/** The request of such a job shows only the columns, so the job must read the whole file as it is. */
function requireOpenSchema({ data }: ResolvedSplineJob): void {
	const lack =
		(data.where ?? data.derive) === undefined
			? findOpenSchemaLack(registeredSchemaOf(data.description), data.set)
			: "all records of the members' files, without a cohort or derived columns";
	if (lack !== undefined)
		throw new AlthingError("job.invalid", `job: takesFile needs ${lack}.`, { where: "job" });
}

function deriveTraits(spec: ResolvedSplineJob): JobTraits {
	const { privacy, model, training, takesFile, data } = spec;
	const setting = buildFitSetting(spec);
	return {
		...PLAIN_ROUNDS,
		rounds: training.rounds,
		finishesEarly: true,
		reportsProgress: true,
		fixedSet: true,
		readsSides: true,
		promise: undefined,
		smallestCell: setting.smallestCell,
		identifying: listIdentifyingColumns(data.description),
		takesFile: takesFile !== undefined,
		...(spec.leaveSitesOut && { showsOwnTotals: true, requireSafe: requireFewSites }),
		model: { family: SPLINE_KIND, spec, isFinalOnly: true, parameters: () => boundParameters(setting) },
		recorded: { privacy, mechanism: privacy.mechanism, model },
	};
}

function requireFewSites(sites: number): void {
	if (sites <= MAX_LEFT_OUT_SITES) return;
	throw new AlthingError(
		"job.invalid",
		`job: leaveSitesOut supports federations of at most ${MAX_LEFT_OUT_SITES} members, because it repeats the training for each, but this one has ${sites}. Train without it, and validate the model with \`althing model evaluate JOB --federation --exact\`.`,
		{ where: "job" },
	);
}

/** Returns the registered columns that the job reads, and that the schema marks as identifying. */
function listIdentifyingColumns(schema: DatasetSchema): string[] {
	const marked = Object.keys(registeredSchemaOf(schema).identifying ?? {});
	const read = marked.length === 0 ? undefined : sourceColumnsOf(schema);
	return marked.filter((name) => read?.includes(name) ?? true);
}
