/**
 * Gives a refusal after approval its next step: the nearest analysis that avoids its cause, or else the command that shows
 * the dataset. It reads only the job and the refusal's facts, and is not certified.
 */
import { PAIR } from "#crypto/aggregation/limits.ts";
import { AlthingError } from "#crypto/error.ts";
import type { Cause, Facts, JobKeys, NextStep } from "../contract/finding.ts";
import { explainOversize, kindOf, settingOf, studyOf } from "../job/analyses.ts";
import { findWeightSource } from "../job/kinds.ts";
import { standsAlone } from "../job/labels.ts";
import { translateMarked } from "../job/markedExpressions.ts";
import { type ResolvedStudyJob, studyJobSchema } from "../job/studyJob.ts";
import { type Change, followAdvice, widen } from "./changes.ts";
import { describeEffects, OTHER_COHORT } from "./effects.ts";
import { changeKeys, describeChanges, suggestCommand, suggestStudy, withNextStep } from "./nextStep.ts";
import { REMEDIES } from "./table.ts";

type Suggestion = Pick<Cause, "remedy"> & { readonly nextStep: NextStep };

/**
 * Returns the refusal with its next step. A second call changes nothing.
 * @param ofSource the refusal of the analysis that was to give this one its weights, with its own next step
 */
export function addRemedy(job: ResolvedStudyJob, index: number, refused: Cause, ofSource?: Cause): Cause {
	const { code, facts } = refused;
	if (job.analyses[index] === undefined || typeof facts !== "object" || facts === null || refused.nextStep)
		return refused;

	const { nextStep, remedy } =
		code === "study.no_weights" && ofSource?.nextStep
			? { nextStep: ofSource.nextStep, remedy: undefined }
			: findSuggestion(job, index, code, facts);
	return withNextStep({ ...refused, ...(remedy && { remedy }) }, nextStep);
}

function findSuggestion(job: ResolvedStudyJob, index: number, code: string, facts: Facts): Suggestion {
	const spec = job.analyses[index]!;
	const key = facts.variant === undefined ? code : `${code}/${facts.variant}`;
	const remedies = Object.hasOwn(REMEDIES, key) ? REMEDIES[key]! : [];
	for (const remedy of [followAdvice, ...remedies]) {
		const changed = tryRemedy(job, index, () => remedy(facts, spec, settingOf(job)));
		if (changed === undefined) continue;
		const changes = [...describeChanges({ ...spec }, changed), ...describeEffects({ ...spec }, changed)];
		return { remedy: changed, nextStep: suggestStudy(writeStudy(job, index, changed), changes, changed) };
	}

	if (!remedies.includes(widen) || job.data.where === undefined)
		return { nextStep: suggestCommand("data.schema", job.data.set) };
	const study = writeStudy(job, index, { ...spec });
	const data = changeKeys(study.data as JobKeys, { where: undefined });
	return { nextStep: suggestStudy({ ...study, data }, ["without the condition `where`", OTHER_COHORT]) };
}

/** Returns a job file with one analysis, and with those that give it weights or take its own. */
function writeStudy(job: ResolvedStudyJob, index: number, changed: JobKeys): JobKeys {
	const findSource = (at: number) => findWeightSource(job.analyses[at]!, job.analyses.slice(0, at));
	const source = changed.weights === undefined ? undefined : findSource(index);
	const analyses = job.analyses.flatMap((spec, at): object[] => {
		if (at === index) return [changed];
		return at === source || findSource(at) === index ? [spec] : [];
	});

	const { name, description, technique, privacy, levels, smallestCell, predictions, waitFor } = job;
	// The new study must not start with fewer organizations. A minimum of two is the node's, which writes it again.
	const { minimumSurvivors = PAIR } = job.aggregation;
	// A number's levels can have labels only while an analysis groups by it.
	const labels = Object.entries(job.labels ?? {}).filter(([key, given]) =>
		standsAlone(key, given, settingOf(job)),
	);
	return changeKeys(
		{
			name,
			description,
			technique,
			data: changeKeys({ ...job.data }, { description: undefined }),
			privacy,
			analyses,
		},
		{
			labels: labels.length > 0 ? Object.fromEntries(labels) : undefined,
			levels,
			smallestCell,
			predictions,
			waitFor,
			aggregation: minimumSurvivors > PAIR ? { minimumSurvivors } : undefined,
		},
	);
}

/** Returns the changed analysis, unless it is the same or is not valid. */
function tryRemedy(
	job: ResolvedStudyJob,
	index: number,
	findChange: () => Change | undefined,
): JobKeys | undefined {
	const spec: JobKeys = { ...job.analyses[index] };
	try {
		const change = findChange() ?? {};
		if (Object.keys(change).every((key) => JSON.stringify(change[key]) === JSON.stringify(spec[key])))
			return undefined;

		const changed = changeKeys({ kind: spec.kind, ...spec }, change);
		const parsed = studyJobSchema.shape.analyses.element.safeParse(changed).data;
		if (parsed === undefined) return undefined;
		if (job.privacy.mechanism !== "none" && kindOf(parsed).private === undefined) return undefined;
		// It needs only the analyses that give weights, and the job's labels may name expressions that are gone.
		const sources = job.analyses.slice(0, index).filter((one) => kindOf(one).givesWeights);
		const study = studyOf(
			translateMarked(
				{ ...job, labels: undefined, analyses: [...sources, parsed] },
				undefined,
			) as ResolvedStudyJob,
		);
		return explainOversize(study) === undefined ? changed : undefined;
	} catch (error) {
		if (error instanceof AlthingError) return undefined;
		throw error;
	}
}
