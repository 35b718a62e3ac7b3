/** A round's contribution for a technique that is no plug-in. It sees one unit at a time, and only inside the kernel. */
import { AlthingError } from "#crypto/error.ts";
import type { Dataset, Floats } from "../../data/dataset.ts";
import { Noise } from "../../privacy/kernel/noise.ts";
import type { Noised } from "../../privacy/kernel/opaque.ts";
import { seal } from "../../privacy/kernel/sealing.ts";
import { addUnits, type UnitSum } from "../../privacy/kernel/unitSums.ts";
import { emptyLayers, roundedSums } from "../../statistics/exactSummation.ts";
import type { LocalJob } from "../localJob.ts";
import type { RoundOutput } from "../sumRounds.ts";
import { recordsOf } from "./records.ts";
import { encodeUnitShare, type UnitShare } from "./unitShares.ts";

/** One record or, if the schema names a person, all rows of one person. */
export type Unit = Pick<Dataset<Floats>, "features" | "labels" | "rows">;

export interface SumOverUnits extends UnitSum, UnitShare {
	/** Writes a unit's vector into zeros, and keeps no state between units. The vector is clipped, or zeros if this throws. */
	write(unit: Unit, vector: Float64Array): void;
}

/**
 * Clips, adds, encodes and noises the vectors of all units of both partitions.
 * @throws AlthingError `privacy.misuse`, `privacy.bad_sigma`, `workers.protocol`; never because of a record
 */
export function sumOverUnits(job: Pick<LocalJob, "records">, sum: SumOverUnits): Noised<RoundOutput> {
	const records = recordsOf(job);
	if (records?.kind !== "whole")
		throw new AlthingError("workers.protocol", "a sum over units needs all records in memory");

	const { features, labels, rows, columns, personStarts } = records.dataset;
	const unitStarts = personStarts ?? Uint32Array.from({ length: rows + 1 }, (_, row) => row);
	// A copy, because a view would let the function reach or change other units.
	let unit: Unit | undefined;
	const write = (start: number, end: number, vector: Float64Array) => {
		const [first, last] = [start * columns.length, end * columns.length];
		if (unit?.rows === end - start) {
			for (let i = first; i < last; i++) unit.features[i - first] = features[i]!;
			for (let row = start; row < end; row++) unit.labels[row - start] = labels[row]!;
		} else
			unit = { features: features.slice(first, last), labels: labels.slice(start, end), rows: end - start };
		sum.write(unit, vector);
	};
	const layers = emptyLayers(sum.length);
	addUnits(sum, unitStarts, write, layers);

	const noise = new Noise();
	const vector = encodeUnitShare("sum", roundedSums(layers), sum, noise);
	return seal({ vector }, noise.draws);
}
