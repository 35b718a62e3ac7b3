/** Generators of one feature each. A job of a whole technique has any one feature too rarely for a small sample. */
import * as fc from "fast-check";
import { z } from "zod";
import * as techniques from "#src/catalog/allTechniques.ts";
import type { Technique } from "#src/jobs/technique.ts";
import { splineJobSchema } from "#src/techniques/boostedSplines/job/splineJob.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { studyJobSchema } from "#src/techniques/study/job/studyJob.ts";
import { anyDice, type Dice } from "./dice.ts";
import { type Choices, type GeneratedJob, jobsOf } from "./jobs.ts";
import type { Mapping } from "./vocabulary.ts";

type Generate = (choices: Choices) => fc.Arbitrary<GeneratedJob>;
export type Variants = Readonly<Record<string, Generate>>;

/** Generates the jobs of a technique that also fit a narrower schema. */
function narrow(technique: Technique, schema: z.ZodType): Generate {
	return (choices) => jobsOf({ ...technique, forms: { schema } }, choices);
}

export const WHOLE_TECHNIQUES: Variants = Object.fromEntries(
	Object.entries<Technique>(techniques).map(([name, technique]) => [
		name,
		(choices: Choices) => jobsOf(technique, choices),
	]),
);

const [exact, noised] = studyJobSchema.shape.privacy.options;
/** With a usual epsilon, the noise would hide tables of this size. */
const generous = noised.extend({ epsilon: z.literal(20) });

function narrowStudy(keys: z.ZodType, privacy: z.ZodType): Generate {
	return narrow(
		techniques.studies,
		studyJobSchema.extend({ privacy, analyses: z.array(keys).min(1).max(2) }),
	);
}

/** Has each form of each kind, so a new kind whose generated jobs never get an answer fails its test. */
export const EACH_ANALYSIS: Variants = Object.fromEntries(
	Object.entries(KINDS).flatMap(([name, kind]) => [
		[`${name}, exact`, narrowStudy(kind.keys, exact)],
		...(kind.private ? [[`${name}, private`, narrowStudy(kind.keys, generous)]] : []),
	]),
);

function useStoredModel(job: GeneratedJob, dice: Dice): GeneratedJob {
	const storedModel = {
		isSurvival: dice.chance(0.35),
		trainers: dice.pick([0, 0, 1, job.members]),
		effect: dice.pick([0, 1, 1, 4, 1000]),
	};
	const hasThresholds = !storedModel.isSurvival && job.table.label === "binary";
	const analyses = (job.file.analyses as Mapping[]).map(
		({ score, outcome, scoreType, coefficients, horizons, thresholds, ...rest }) => ({
			...rest,
			...(hasThresholds && thresholds !== undefined && { thresholds }),
		}),
	);
	return { ...job, file: { ...job.file, analyses }, storedModel };
}

function withStoredModel(generate: Generate): Generate {
	return (choices) => fc.tuple(generate(choices), anyDice).map(([job, dice]) => useStoredModel(job, dice));
}

/** A study's own cohort is often empty, and the analyses of a private one would then stop after their first sum. */
function withAllRecords(generate: Generate): Generate {
	return (choices) =>
		generate(choices).map((job) => {
			const { where: _, ...data } = job.file.data as Mapping;
			return { ...job, file: { ...job.file, data } };
		});
}

const exactPerformance = narrowStudy(KINDS.model_performance.keys, exact);
const privatePerformance = withAllRecords(narrowStudy(KINDS.model_performance.keys, generous));

export const VALIDATIONS: Variants = {
	"coefficients or a score, exact": exactPerformance,
	"coefficients or a score, private": privatePerformance,
	"a stored model, exact": withStoredModel(exactPerformance),
	"a stored model, private": withStoredModel(privatePerformance),
	"each site left out": narrow(
		techniques.boostedSplines,
		splineJobSchema.extend({ leaveSitesOut: z.literal(true) }),
	),
};
