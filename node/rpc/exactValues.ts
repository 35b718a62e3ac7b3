/**
 * What the role `data_scientist` sees of this organization's records: nothing exact, and nothing without noise that
 * was not paid for. Fields that hold such figures stay, rounded, or are left out where they may be.
 */

import type { Dataset, JobDetail, ModelDetail, NodeEvent, RoundView, TrainerView } from "../api/services.ts";
import { publicSizes, roundedCount } from "../data/publicSize.ts";

/** Both counts follow from the dataset's public sizes alone. */
export function withRoundedCounts<Shown extends Dataset & { readonly capacity?: number }>(
	dataset: Shown,
): Shown {
	const { rows, heldOutRows, capacity } = dataset;
	const sizes = publicSizes({ trainingRows: rows - heldOutRows, heldOutRows, capacity });
	const total = capacity ?? roundedCount(sizes.trainingRows + sizes.heldOutRows);
	return { ...dataset, rows: total, heldOutRows: sizes.heldOutRows };
}

/** A trainer whose records are registered shows the public size of that dataset. */
export function withPublicRecords(trainer: TrainerView, datasets: readonly Dataset[]): TrainerView {
	const sizes = datasets.filter(({ path }) => path === `trainer://${trainer.name}`).map(withRoundedCounts);
	if (trainer.records === undefined || sizes.length === 0) return trainer;
	return { ...trainer, records: Math.max(...sizes.map(({ rows }) => rows)) };
}

export function withRoundedRecords(trainer: TrainerView): TrainerView {
	const { records } = trainer;
	return records === undefined ? trainer : { ...trainer, records: roundedCount(records) };
}

/** How far single records moved a sum, at most: what they did exactly follows from their values. */
export function withBoundAlone({ norm }: { readonly norm: number }): { norm: number; largest: number } {
	return { norm, largest: norm };
}

/** Without a coordinator there is no sum of all: loss, accuracy and error are of this organization's own held-out records. */
export function withoutOwnLoss<Round extends Partial<RoundView>>(round: Round): Round {
	if (round.coordinator !== undefined) return round;
	const { evaluationLoss: _loss, accuracy: _accuracy, meanError: _error, ...rest } = round;
	return rest as Round;
}

export function withoutOwnLosses(job: JobDetail): JobDetail {
	return job.localMetrics ? { ...job, history: job.history.map(withoutOwnLoss) } : job;
}

export function withoutOwnEvaluation(model: ModelDetail): ModelDetail {
	const { personal } = model;
	if (personal === undefined) return model;
	const { id, rounds } = personal;
	return { ...model, personal: { id, ...(rounds === undefined ? {} : { rounds }) } };
}

export function withoutOwnFigures(event: NodeEvent): NodeEvent {
	return event.type === "job.round" ? { ...event, data: withoutOwnLoss(event.data) } : event;
}
