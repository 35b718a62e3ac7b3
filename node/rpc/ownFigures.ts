/**
 * What the role `data_scientist` sees of this organization's records: nothing exact, and nothing without noise that
 * was not paid for. Fields that hold such figures stay, rounded, or are left out where they may be.
 */
import { roundedCount } from "../data/publicSize.ts";
import type { Dataset, JobDetail, ModelDetail, NodeEvent, RoundView, TrainerView } from "./services.ts";

export function withRoundedCounts<Shown extends Dataset>(dataset: Shown): Shown {
	const { rows, heldOutRows } = dataset;
	return { ...dataset, rows: roundedCount(rows), heldOutRows: roundedCount(heldOutRows) };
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
	const { schedule } = (job.spec.training ?? {}) as { readonly schedule?: unknown };
	return schedule === "gossip" ? { ...job, history: job.history.map(withoutOwnLoss) } : job;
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
