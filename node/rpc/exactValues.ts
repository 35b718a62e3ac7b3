/**
 * Filters results for the `data_scientist` role, which must not see exact values computed from this
 * organization's records. Such fields are rounded or omitted.
 */

import { roundedCount } from "../../src/data/roundedCount.ts";
import type { Dataset } from "../api/data/datasets.ts";
import type { TrainerView } from "../api/jobs/trainers.ts";
import { publicSizes } from "../data/publicSize.ts";

/** Replaces all counts with values that depend only on the dataset's public sizes. */
export function withRoundedCounts<Shown extends Dataset & { readonly capacity?: number }>(
	dataset: Shown,
): Shown {
	const { persons, capacity } = dataset;
	const [rows, heldOutRows] = [persons ?? dataset.rows, dataset.heldOutPersons ?? dataset.heldOutRows];
	const sizes = publicSizes({ trainingRows: rows - heldOutRows, heldOutRows, capacity });
	const total = capacity ?? roundedCount(sizes.trainingRows + sizes.heldOutRows);
	const ofPersons = persons === undefined ? {} : { persons: total, heldOutPersons: sizes.heldOutRows };
	return { ...dataset, rows: total, heldOutRows: sizes.heldOutRows, ...ofPersons };
}

/** Replaces a trainer's record count with the public size of its registered dataset, if there is one. */
export function withPublicRecords(trainer: TrainerView, datasets: readonly Dataset[]): TrainerView {
	const sizes = datasets.filter(({ path }) => path === `trainer://${trainer.name}`).map(withRoundedCounts);
	if (trainer.records === undefined || sizes.length === 0) return trainer;
	return { ...trainer, records: Math.max(...sizes.map(({ rows }) => rows)) };
}

export function withRoundedRecords(trainer: TrainerView): TrainerView {
	const { records } = trainer;
	return records === undefined ? trainer : { ...trainer, records: roundedCount(records) };
}

/** Reports only the clipping bound. The largest observed contribution depends on individual records. */
export function withBoundOnly({ norm }: { readonly norm: number }): { norm: number; largest: number } {
	return { norm, largest: norm };
}
