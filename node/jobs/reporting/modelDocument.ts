/** A model's report as a document: that of its training job, or one that adds a validation on this organization's records. */
import type { Document } from "#src/documents/blocks.ts";
import { describeValidatedRows } from "#src/jobs/results/performance/notes.ts";
import { convertToPrinted } from "#src/jobs/results/performance/tables.ts";
import type { CardEvaluation } from "#src/learning/formats/modelCard.ts";
import { sideBySideTable } from "#src/techniques/evaluation/comparisonTable.ts";
import type { ReportedValidation } from "../../api/jobs/jobReports.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { ModelDescription } from "../../models/report/description.ts";
import { presentMeasurement } from "../../models/report/evaluations.ts";
import { convertToSections, createWarning } from "../../models/report/parts.ts";
import { buildSections, type ReportAdditions } from "../../models/report/sections.ts";
import { namesIn } from "./jobDocument.ts";
import { learningFigures } from "./learning.ts";

export const EXACT_NOTICE =
	"This report contains exact metrics computed from this organization's own records. They have no noise and small counts are not hidden, so they can reveal individual records. Have them checked for disclosure before the report leaves the organization.";

const OVERLAP_WARNING =
	"At this organization, the validation's dataset has rows or persons that the model was trained on, so the metrics may be optimistic. This overlap was detected in the organization's own records. It is not reported to the other members or in the model card.";

/** Marks the federated validations whose records at this organization overlap the training data. */
export async function markOverlaps(
	model: ModelDescription,
	hasOverlap: (job: string) => Promise<boolean>,
): Promise<ModelDescription> {
	const { reporting } = model.card;
	if (reporting === undefined) return model;
	const evaluations = await Promise.all(
		reporting.evaluations.map(async (one) =>
			one.job !== undefined && (await hasOverlap(one.job))
				? { ...one, overlapsTraining: true, isInternal: true, warnings: [OVERLAP_WARNING, ...one.warnings] }
				: one,
		),
	);
	return { ...model, card: { ...model.card, reporting: { ...reporting, evaluations } } };
}

export function buildTrainingReport(model: ModelDescription, job: JobDetail): Document {
	const at = (job.finalEvaluation ?? job.history.at(-1))?.finishedAt ?? job.createdAt;
	const additions = {
		// Unlike the card, the report says why a member is missing.
		summary: (job.coverage?.warnings ?? []).map(({ message }) => createWarning(message)),
		properties: [["Proposed by", namesIn(job)(job.proposer)] as const],
		figures: learningFigures(job),
	};
	return { ...buildDocument(model, additions, at), identifier: `althing-job-${job.id}` };
}

/** @param source the name of the file or the dataset */
export function buildValidationReport(
	model: ModelDescription,
	validation: ReportedValidation,
	source: string,
	at: string,
): Document {
	const reporting = model.card.reporting!;
	const evaluations = [...reporting.evaluations, presentValidation(validation, source)];
	const card = { ...model.card, reporting: { ...reporting, evaluations } };
	const document = buildDocument({ ...model, card }, { summary: [createWarning(EXACT_NOTICE)] }, at);
	return { ...document, identifier: `althing-validation-${validation.model}` };
}

function buildDocument(model: ModelDescription, additions: ReportAdditions, at: string) {
	const { job, reporting } = model.card;
	const subject = reporting?.outcome === undefined ? "a model" : `a model that predicts ${reporting.outcome}`;
	const verb = reporting?.evaluations.length ? "Development and evaluation" : "Development";
	return {
		title: job.name,
		subtitle: `${verb} of ${subject}, ${at.slice(0, 10)}`,
		at,
		isPaper: true as const,
		sections: convertToSections(buildSections(model, additions)),
	};
}

function presentValidation(validation: ReportedValidation, source: string): CardEvaluation {
	const { warnings, comparison, groups, erasureWarning, unfinishedWarning } = validation;
	const evaluation = presentMeasurement(
		{
			kind: "own",
			isInternal: validation.overlapsTraining,
			title: `Validation on ${source}`,
			summary: [
				describeValidatedRows(validation),
				"The metrics are exact, and were computed from this organization's records.",
			],
			warnings: [
				...warnings.map(({ message }) => message),
				erasureWarning ?? [],
				unfinishedWarning ?? [],
			].flat(),
			notes: comparison?.notes ?? [],
			shown: validation,
			positiveClass: validation.positiveClass,
		},
		"report",
	);
	const compared = comparison === undefined ? [] : sideBySideTable(comparison, groups);
	return {
		...evaluation,
		overlapsTraining: validation.overlapsTraining,
		verdict: comparison?.summary,
		tables: [
			...evaluation.tables,
			...compared.map((table) => convertToPrinted(table, "Comparison with another model")),
		],
	};
}
