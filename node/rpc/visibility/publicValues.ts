/** The public values that data scientists and auditors get for the exact fields that allowList.ts marks with `~`. */

import { roundedCount } from "#src/data/roundedCount.ts";
import type { Dataset } from "../../api/data/datasets.ts";
import type { TrainerView } from "../../api/jobs/trainers.ts";
import { publicSizes } from "../../data/publicSize.ts";

type Sized = Dataset & { readonly capacity?: number };

/** Attaches public values to a result. No role receives `publicValues` itself, because no schema declares it. */
export function withPublicValues<Exact extends object>(exact: Exact, publicValues: Partial<Exact>): Exact {
	return { ...exact, publicValues };
}

export function withPublicCounts<Shown extends Sized>(dataset: Shown): Shown {
	return { ...dataset, publicValues: publicCounts(dataset) };
}

/** Uses the size of the trainer's dataset, if it has one: a rounded count would reveal what a capacity hides. */
export function withPublicRecords(trainer: TrainerView, datasets: readonly Sized[]): TrainerView {
	if (trainer.records === undefined) return trainer;
	const own = datasets.filter(({ path }) => path === `trainer://${trainer.name}`);
	const records = own.length === 0 ? trainer.records : Math.max(...own.map((one) => publicCounts(one).rows));
	return withPublicValues(trainer, { records: roundedCount(records) });
}

/** Returns counts that depend only on the dataset's public sizes. */
function publicCounts(dataset: Sized) {
	const { persons, capacity } = dataset;
	const [rows, heldOutRows] = [persons ?? dataset.rows, dataset.heldOutPersons ?? dataset.heldOutRows];
	const sizes = publicSizes({ trainingRows: rows - heldOutRows, heldOutRows, capacity });
	const total = capacity ?? roundedCount(sizes.trainingRows + sizes.heldOutRows);
	const ofPersons =
		persons === undefined ? {} : { persons: total, heldOutPersons: sizes.heldOutRows, rowsUnit: "person" };
	return { rows: total, heldOutRows: sizes.heldOutRows, ...ofPersons };
}
