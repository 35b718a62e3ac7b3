/** Presents the completed federated validations of a model. */
import { distinctName } from "#src/audit/memberNames.ts";
import { coverageSummary, coverageWarnings } from "#src/jobs/results/coverage.ts";
import type { CardEvaluation, CardReporting } from "#src/learning/formats/modelCard.ts";
import type { ModelCost } from "#src/learning/formats/modelCostSchema.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { listStoredModelResults } from "#src/techniques/study/results/storedModelResults.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { type Audience, presentMeasurement } from "./evaluations.ts";

/** Returns the newest completed studies that validated the model, newest first. */
export type FindValidations = (model: { readonly id: string; readonly job: string }) => Promise<JobDetail[]>;

/** Fewer than a lookup returns, so that a document knows when it leaves some out. */
const MAX_VALIDATIONS = 5;

/** The card of a private model travels as a private release, such as to MLflow. It therefore gets no exact figures. */
export function presentValidations(
	jobs: readonly JobDetail[],
	cost: ModelCost,
	audience: Audience,
): Pick<CardReporting, "evaluations" | "omitted"> {
	const hidesExact = audience === "card" && cost.counted !== undefined;
	const newest = jobs.slice(0, MAX_VALIDATIONS);
	const shown = newest.filter(({ promise }) => promise !== undefined || !hidesExact);
	const counts = new Map<string, number>();
	// Validations of one dataset can differ in their subgroups alone, so later ones get a number.
	const makeDistinct = (name: string) => {
		counts.set(name, (counts.get(name) ?? 0) + 1);
		return counts.get(name) === 1 ? name : `${name} (no. ${counts.get(name)})`;
	};
	const omitted = [
		shown.length < newest.length &&
			"The model was also validated across the federation without noise. Those results are not differentially private, so they appear only in the training job's report.",
		newest.length < jobs.length &&
			`Only the ${MAX_VALIDATIONS} newest federated validations are considered. \`althing job ls\` lists the earlier ones.`,
	];
	return {
		evaluations: shown.toReversed().flatMap((job) => presentStudy(job, cost, audience, makeDistinct)),
		omitted: omitted.filter(Boolean).join(" ") || undefined,
	};
}

function presentStudy(
	job: JobDetail,
	cost: ModelCost,
	audience: Audience,
	makeDistinct: (name: string) => string,
): CardEvaluation[] {
	const { id, answer, coverage, participants, presentation, promise } = job;
	if (answer === undefined) return [];
	const spec = job.spec as unknown as ResolvedStudyJob;
	const { sections = [] } = presentation?.result ?? {};
	const nameOf = (peer: string) => distinctName(participants, peer);
	const results = listStoredModelResults(spec, { answer, nameOf });
	return results.map(({ index, shown, positiveClass }) => {
		const { summary = [], warnings = [] } = sections[index] ?? {};
		const name = makeDistinct(`${spec.data.set}, ${promise === undefined ? "without" : "with"} noise`);
		const protection = describeProtection(job, cost);
		return presentMeasurement(
			{
				kind: "federation",
				isInternal: spec.predictions?.testSetsOf !== undefined && !hasNewSites(job, spec),
				job: id,
				title: `Federated validation on ${name}`,
				caption: `in the federated validation on ${name}`,
				protection,
				hasNoise: promise !== undefined,
				summary: [
					...summary,
					...(coverage ? [coverageSummary(coverage)] : []),
					describeRecords(spec),
					protection,
					`The validation was job ${id.slice(0, 12)}.`,
				],
				warnings: [...(coverage ? coverageWarnings(coverage, audience === "report") : []), ...warnings].map(
					({ message }) => message,
				),
				shown,
				positiveClass,
			},
			audience,
		);
	});
}

function hasNewSites({ participants }: JobDetail, { predictions }: ResolvedStudyJob): boolean {
	return participants.some(
		({ peer, decision }) => decision === "accepted" && !predictions?.testSetsOf?.includes(peer),
	);
}

function describeRecords({ predictions, data }: ResolvedStudyJob): string {
	if (predictions?.testSetsOf === undefined)
		return `The validation used both the training and the test set of the dataset "${data.set}". The metrics are optimistic if some of those records were also among the training records.`;
	return "At the organizations that trained the model, the validation used only the test set, and the validated model was not trained on that set. For those organizations, this is an internal validation.";
}

function describeProtection({ promise }: JobDetail, { counted }: ModelCost): string {
	if (promise === undefined)
		return "The metrics contain no noise, and follow the study's rules for suppressing small counts.";
	return `The metrics are differentially private, with ${counted === undefined ? "" : "an additional "}epsilon ${promise.epsilon} at delta ${promise.delta}.`;
}
