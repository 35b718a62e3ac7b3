/** Checks a study's analyses against its schema, and builds them. Nothing here reads a record. */

import { AlthingError } from "#crypto/error.ts";
import { readableColumns } from "#src/data/derivation/compile.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { isClusterColumn, withClusterColumns } from "#src/data/features/clusterColumns.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { dayBounds, type PlainColumn } from "#src/data/features/featureColumns.ts";
import { cyclesOf } from "#src/data/features/timestamps.ts";
import { unitContradiction } from "#src/jobs/keys/privacyUnit.ts";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";
import { type KindWithCohort, requireWithin } from "../cohort/withCohort.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { ExactAnalysis, PrivateAnalysis } from "../contract/analysis.ts";
import type { AnalysisResult } from "../contract/answer.ts";
import type { AnalysisSpec, WithWeights } from "../contract/kind.ts";
import { withModelColumns } from "../contract/predictions.ts";
import type { StudyColumn, StudySetting } from "../contract/table.ts";
import {
	columnOf,
	findClusterColumn,
	findColumn,
	refuseUnknown,
	withListedLevels,
} from "../formula/columns.ts";
import { listMergedLevels, listUses } from "../recoding/mergesOfColumns.ts";
import { analysisLabel } from "./analysisText.ts";
import { findWeightSource, KINDS } from "./kinds.ts";
import { readLabels } from "./labels.ts";
import { boundsOf, imputingAnalyses, type ResolvedStudyJob, type StudyJob } from "./studyJob.ts";

export type BuiltAnalysis = {
	readonly spec: AnalysisSpec;
	readonly columns: readonly StudyColumn[];
	/** The index of the propensity analysis whose weights it waits for. */
	readonly weightsFrom: number | undefined;
} & (
	| { readonly mode: "exact"; readonly analysis: ExactAnalysis<WithWeights<AnalysisResult>> }
	| { readonly mode: "private"; readonly analysis: PrivateAnalysis<AnalysisResult> }
);

export interface Study {
	readonly setting: StudySetting;
	readonly analyses: readonly BuiltAnalysis[];
	/** The columns that any analysis reads. */
	readonly columns: readonly StudyColumn[];
}

/** The most values that all analyses together may add in one round. */
const MAX_VALUES = 2 ** 18;
/** Stand for the participants until they are known. */
const PLACEHOLDERS = ["first", "second", "third"];

export function kindOf({ kind }: AnalysisSpec): KindWithCohort {
	return KINDS[kind];
}

/**
 * @param where the job's file or other origin, with which the message starts
 * @throws AlthingError `job.invalid` for the first conflict among the keys that shows without the schema
 */
export function requireConsistentStudy(
	{ privacy, analyses, predictions, data }: StudyJob,
	where: string,
): void {
	const refuse = (problem: string, facts?: object) =>
		new AlthingError("job.invalid", `${where}: ${problem}`, { where, ...facts });
	for (const [index, spec] of analyses.entries()) {
		const refuseAnalysis = (message: string) =>
			refuse(`${analysisLabel(spec, index)}: ${message}`, { analysis: { index, message } });
		const first = analyses.findIndex(({ name }) => name === spec.name);
		if (spec.name !== undefined && first < index)
			throw refuseAnalysis(`analyses[${first}] has the same name. Rename one of them.`);
		if (privacy.mechanism !== "none" && kindOf(spec).private === undefined)
			throw refuseAnalysis(
				`kind ${spec.kind} has no differentially private form. Remove it, or set privacy.mechanism to none.`,
			);
	}
	if (predictions?.trainedOn === data.set && predictions.testSetsOf === undefined)
		throw refuse(
			`the model was trained on dataset ${data.set}, so the study needs predictions.testSetsOf. Submit it with \`althing model evaluate JOB --federation\`, adding --exact or --epsilon.`,
		);
	const contradiction = privacy.mechanism === "none" ? undefined : unitContradiction(privacy);
	if (contradiction !== undefined) throw refuse(contradiction);
}

/**
 * @param organizations the participants' peer ids, if they are known
 * @throws AlthingError `job.invalid`, which names the analysis
 */
export function studyOf(job: ResolvedStudyJob, organizations: readonly string[] = PLACEHOLDERS): Study {
	const setting = settingOf(job, organizations);
	const analyses = job.analyses.map((spec, index) => {
		try {
			return built(job, index, setting);
		} catch (cause) {
			if (!(cause instanceof AlthingError)) throw cause;
			const message = `${analysisLabel(spec, index)}: ${cause.message}`;
			const facts = { key: `analyses.${index}`, analysis: { index, message: cause.message } };
			throw new AlthingError("job.invalid", message, facts, { cause });
		}
	});
	// A bad label must refuse the job now, and not the presentation of its answer.
	readLabels(job, setting);
	return {
		setting,
		analyses,
		columns: [...new Set(analyses.flatMap(({ columns }) => columns))],
	};
}

/** Returns why the analyses do not fit in one round, if they do not. */
export function explainOversize({ analyses }: Study): string | undefined {
	const values = analyses.reduce((sum, { analysis }) => sum + analysis.maxLength, 0);
	if (values <= MAX_VALUES) return undefined;
	return `The study is too large. Its analyses would need each organization to send ${values} summary statistics at once, and the limit is ${MAX_VALUES}. Use fewer analyses, terms or time intervals.`;
}

function built(job: ResolvedStudyJob, index: number, setting: StudySetting): BuiltAnalysis {
	const spec = job.analyses[index]!;
	const kind = kindOf(spec);
	if (kind.givesWeights && findColumn(setting, spec.name ?? "") !== undefined)
		throw refuseJob("A column has the same name, so `weights` could mean either. Rename the analysis.");
	const weightsFrom = weightSource(spec, job.analyses.slice(0, index), setting);
	if (weightsFrom !== undefined) requireWithin(spec, job.analyses[weightsFrom]!, setting);
	const mode =
		job.privacy.mechanism === "none"
			? ({ mode: "exact", analysis: kind.exact(spec, setting) } as const)
			: ({ mode: "private", analysis: kind.private!(spec, setting, boundsOf(job)) } as const);
	const columns = kind
		.columns(spec, setting)
		.map((name) => findClusterColumn(setting, name) ?? columnOf(setting, name));
	return { spec, columns, weightsFrom, ...mode };
}

function weightSource(
	spec: AnalysisSpec,
	earlier: readonly AnalysisSpec[],
	setting: StudySetting,
): number | undefined {
	const { weights } = spec;
	if (weights === undefined || findColumn(setting, weights) !== undefined) return undefined;
	const index = findWeightSource(spec, earlier);
	if (index !== undefined) return index;
	const known = [...earlier.filter((one) => kindOf(one).givesWeights), ...setting.columns];
	const names = known.flatMap(({ name }) => name ?? []);
	throw refuseUnknown(
		`The weights "${weights}" are neither a column nor an earlier propensity analysis.`,
		weights,
		names,
	);
}

/** Lists the features in the order of the records' codes, then the unlisted clusters, and the label if there is one. */
export function settingOf(
	job: Pick<ResolvedStudyJob, "analyses"> & { readonly privacy: { readonly mechanism: string } } & Partial<
			Pick<ResolvedStudyJob, "levels" | "smallestCell" | "predictions" | "partOf">
		> & {
			readonly data: Pick<ResolvedStudyJob["data"], "description">;
		},
	organizations: readonly string[] = PLACEHOLDERS,
	clampsValues = job.privacy.mechanism !== "none",
): StudySetting {
	const schema = job.data.description;
	if ("heldBy" in schema.features)
		throw new AlthingError(
			"job.invalid",
			`The records of "${schema.name}" are loaded by a trainer and not by the node, so a study cannot read them. Register the table with the node.`,
			{ key: "data.set" },
		);
	const all = readableColumns(withClusterColumns(withModelColumns(schema, job.predictions)));
	const plain = all.flatMap((column) => (isEmbedded(column) ? [] : studyColumn(column)));
	const columns = withListedLevels(clampsValues ? plain : plain.map(liftClamp), job.levels);
	const setting: StudySetting = {
		columns,
		...(columns.length < all.length && { recordColumns: all.map(({ name }) => name) }),
		hasPersons: schema.person !== undefined,
		personColumn: schema.person?.normalize("NFC"),
		clusterColumns: registeredSchemaOf(schema).clusters,
		organizations,
		predictions: job.predictions,
		smallestCell: job.smallestCell ?? DEFAULT_SMALLEST_CELL,
		clampsValues,
		imputingAnalyses: imputingAnalyses(job),
		listMergedLevels(column, units) {
			// A part lacks the analyses that wait, and those may merge any levels.
			if (job.partOf !== undefined) return [[...column.levels.keys()]];
			const registered = settingOf({
				...job,
				data: { description: registeredSchemaOf(schema) },
				levels: undefined,
				predictions: undefined,
			});
			const uses = job.analyses.flatMap((spec) => listUses(kindOf(spec), spec, setting));
			return listMergedLevels({ schema, setting, registered, uses }, column, units);
		},
	};
	return setting;
}

/** Returns the setting of an exact job that clamps its values, and whose tables ignore merged levels. */
export function buildClampingSetting(
	job: Parameters<typeof settingOf>[0],
	organizations?: readonly string[],
): StudySetting {
	const { listMergedLevels: _, ...setting } = settingOf(job, organizations, true);
	return setting;
}

/** Every number needs bounds, so they may be only the usual range, as those of a REDCap dictionary are. */
function liftClamp(column: StudyColumn): StudyColumn {
	return "bounds" in column ? { ...column, isUnclamped: true } : column;
}

function studyColumn(column: PlainColumn): StudyColumn {
	const { name } = column;
	switch (column.kind) {
		case "number":
			return { name, kind: "number", bounds: column.bounds, unit: column.unit };
		case "date":
			return { name, kind: "date", bounds: dayBounds(column) };
		case "timestamp":
			return { name, kind: "date", bounds: dayBounds(column), parts: cyclesOf(column) };
		case "yes-no":
			return { name, kind: "yes-no" };
		case "category": {
			if (isClusterColumn(column)) return { name, kind: "category", levels: [], isCluster: true };
			const { values, hashed, codes } = column;
			return { name, kind: "category", levels: values, ...(hashed && { hashed }), ...(codes && { codes }) };
		}
	}
}
