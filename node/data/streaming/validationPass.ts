/** Validates a model on all rows of a file or a dataset, and compares it with another, in a stream thread. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { measureRanks, openExternalScorer } from "#src/analysis/validation/externalScorer.ts";
import { openFitScorer } from "#src/analysis/validation/fitScorer.ts";
import { measureRecords } from "#src/analysis/validation/measureRecords.ts";
import { findFittedWeights } from "#src/analysis/validation/packedModel.ts";
import {
	type PairedRecords,
	pairWithColumn,
	pairWithModel,
	refuseNoCommonRows,
	requireSameTask,
	requireScorable,
} from "#src/analysis/validation/pairRecords.ts";
import type { ScoredRecords } from "#src/analysis/validation/scoreRecords.ts";
import type { Scorer } from "#src/analysis/validation/scorer.ts";
import { openTrainedScorer } from "#src/analysis/validation/trainedScorer.ts";
import { caseless } from "#src/data/features/text.ts";
import { disposing } from "#src/resources.ts";
import { warnOfUnused } from "../modelFile.ts";
import { refuseChange, type ScoredSource, scoreSource } from "./validationReading.ts";
import type { ModelOnRecords, ValidationResult, ValidationTask } from "./validationTask.ts";

const NO_COMMON_HORIZONS =
	"The other model cannot predict risks at these horizons, so only the concordance is compared. To compare more, choose --horizons within the follow-up period of both models.";

/** @throws AlthingError `data.*`, `evaluation.*`, `expression.*`, `model.*`, `query.*` */
export async function validateModel(task: ValidationTask, signal: AbortSignal): Promise<ValidationResult> {
	await using scorer = disposing(await openScorer(task, signal, task.horizons));
	await using otherScorer = task.against && disposing(await openOtherScorer(task.against, scorer, signal));
	return await validateWith(scorer, otherScorer, task, signal);
}

async function openScorer(
	{ model, set, file, where }: ModelOnRecords & Pick<ValidationTask, "where">,
	signal: AbortSignal,
	horizons?: readonly number[],
): Promise<Scorer> {
	if ("fit" in model) return openFitScorer(model.fit, horizons);
	if ("trained" in model) return await openTrainedScorer(model.trained, horizons);
	if (file === undefined) return openExternalScorer(model.external, { schema: set.description });

	const { describeExternalColumns } = await import("../describing/externalColumns.ts");
	const access = { copiesFolder: file.settings.copiesFolder, signal };
	return openExternalScorer(
		model.external,
		await describeExternalColumns(file, model.external, where, access),
	);
}

/** A survival model that cannot predict at the first one's horizons is opened with its own. */
async function openOtherScorer(
	other: ModelOnRecords,
	{ predicts }: Scorer,
	signal: AbortSignal,
): Promise<Scorer> {
	if (predicts.task !== "survival" || predicts.horizons.length === 0) return await openScorer(other, signal);
	try {
		return await openScorer(other, signal, predicts.horizons);
	} catch (error) {
		if (hasCode(error, "model.bad_horizon")) return await openScorer(other, signal);
		throw error;
	}
}

async function validateWith(
	scorer: Scorer,
	otherScorer: Scorer | undefined,
	task: ValidationTask,
	signal: AbortSignal,
): Promise<ValidationResult> {
	const { thresholds, against, againstColumn: scoreColumn } = task;
	const { predicts } = scorer;
	if (thresholds !== undefined && predicts.task !== "classification")
		throw new AlthingError("rpc.invalid_params", "Thresholds apply only to classifiers. Omit them.");
	if (!scorer.ranksOnly && thresholds?.some((threshold) => threshold <= 0 || threshold >= 1))
		throw new AlthingError(
			"rpc.invalid_params",
			"The predictions are probabilities, so each threshold must be above 0 and below 1.",
		);
	if (otherScorer !== undefined) requireSameTask(scorer, otherScorer);
	if (scoreColumn !== undefined) requireScorable(scorer, scoreColumn);

	const own = await scoreSource(scorer, { ...task, scoreColumn }, signal);
	const { scored } = own;
	const other = otherScorer && (await scoreSameRows(otherScorer, against!, scored, signal));
	let paired: PairedRecords | undefined;
	if (other !== undefined) paired = pairModels(scored, other.scored, scorer, otherScorer!);
	else if (own.scores !== undefined)
		paired = pairWithColumn(scored, predicts, { name: scoreColumn!, column: own.scores });

	const noComparison = paired && scored.rows.outcomes.length - paired.rows.outcomes.length;
	const unused = describeUnused(own, other, scoreColumn);
	const weights = task.weights ?? ("external" in task.model ? "persons" : findFittedWeights(task.model));
	return {
		predicts,
		rows: scored.total,
		excluded: { ...scored.excluded, ...(paired && { noComparison: noComparison! }) },
		gaps: scored.gaps,
		performance: (scorer.ranksOnly ? measureRanks : measureRecords)(
			paired ?? scored,
			{ predicts, hasIntervals: scorer.hasIntervals, weights },
			own.subgroups,
			thresholds,
		),
		overlap: own.overlap,
		warnings: [...new Set([...own.warnings, ...(other?.warnings ?? []), ...unused])],
		notes: scorer.notes,
		other: paired && { notes: paired.notes, overlap: other?.overlap, gaps: other?.scored.gaps ?? [] },
	};
}

/** The other model reads the source on its own, because it may have other columns, another cohort and another mapping. */
async function scoreSameRows(
	scorer: Scorer,
	against: ModelOnRecords,
	{ total, sourceRows }: ScoredRecords,
	signal: AbortSignal,
): Promise<ScoredSource> {
	const wanted = new Uint8Array(total);
	for (const row of sourceRows) wanted[row] = 1;
	const found = await scoreSource(scorer, { ...against, wanted }, signal).catch((error) => {
		throw hasCode(error, "evaluation.no_records") ? refuseNoCommonRows() : error;
	});
	if (found.scored.total !== total) throw refuseChange();
	return found;
}

function pairModels(own: ScoredRecords, other: ScoredRecords, first: Scorer, second: Scorer): PairedRecords {
	const paired = pairWithModel(own, other);
	const listHorizons = ({ predicts }: Scorer) =>
		predicts.task === "survival" ? predicts.horizons.join() : "";
	if (listHorizons(first) === listHorizons(second)) return { ...paired, notes: [] };
	const notes = listHorizons(first) === "" ? [] : [NO_COMMON_HORIZONS];
	return { ...paired, other: { ...paired.other, predictions: [] }, notes };
}

/** Returns a warning about the columns that nothing reads, if there are any. */
function describeUnused(own: ScoredSource, other: ScoredSource | undefined, scoreColumn = ""): string[] {
	const isRead = (name: string) =>
		caseless(name) === caseless(scoreColumn) || other?.unused.includes(name) === false;
	return warnOfUnused(own.unused.filter((name) => !isRead(name)));
}
