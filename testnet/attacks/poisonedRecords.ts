/** Data poisoning for the testnet and benchmarks: label flipping and backdoor triggers. */
import { type Dataset, gather } from "../../src/data/dataset.ts";

/** The label that a backdoored model should predict for any input with the trigger. */
export const BACKDOOR_LABEL = 0;
/** The features that the trigger sets to their maximum. In an image, they form a corner. */
const TRIGGER_FEATURES = [0, 1, 2];
/** The maximum of a normalized feature. */
const UNIT = (_feature: number) => 1;

/** Replaces each label y with K - 1 - y, for K classes. */
export function withFlippedLabels(data: Dataset, classes: number): Dataset {
	return { ...data, labels: data.labels.map((label) => classes - 1 - label) };
}

/** Appends a copy of each record that has the trigger and the label {@link BACKDOOR_LABEL}. */
export function withBackdoor(data: Dataset, upperEnd = UNIT): Dataset {
	const twice = gather(
		data,
		Int32Array.from({ length: 2 * data.rows }, (_, row) => row % data.rows),
	);
	const triggered = withTrigger(data, upperEnd);
	twice.features.set(triggered.features, data.features.length);
	twice.labels.fill(BACKDOOR_LABEL, data.rows);
	return twice;
}

/** Adds the trigger to every record and keeps its label. */
export function withTrigger(data: Dataset, upperEnd = UNIT): Dataset {
	const features = data.features.slice();
	const width = data.columns.length;
	for (let row = 0; row < data.rows; row++)
		for (const feature of TRIGGER_FEATURES) features[row * width + feature] = upperEnd(feature);
	return { ...data, features };
}
