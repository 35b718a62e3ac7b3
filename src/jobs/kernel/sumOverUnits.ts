/** A round's contribution for a technique that is no plug-in. It sees one unit at a time, and only inside the kernel. */
import { AlthingError } from "../../../crypto/error.ts";
import type { Dataset, Floats } from "../../data/dataset.ts";
import { PARTITIONS } from "../../privacy/budget/records.ts";
import { Noise } from "../../privacy/kernel/noise.ts";
import type { Noised } from "../../privacy/kernel/opaque.ts";
import { seal } from "../../privacy/kernel/sealing.ts";
import {
	addUnits,
	integersOf,
	sensitivityOf,
	type UnitGrid,
	type UnitSum,
} from "../../privacy/kernel/unitSums.ts";
import { residuesOf } from "../../privacy/signedSums.ts";
import { emptyLayers, roundedSums } from "../../statistics/exactSummation.ts";
import type { LocalJob } from "../localJob.ts";
import type { RoundOutput } from "../sumRounds.ts";
import { recordsOf } from "./records.ts";

/** One record or, if the schema names a person, all rows of one person. */
export type Unit = Pick<Dataset<Floats>, "features" | "labels" | "rows">;

export interface SumOverUnits extends UnitSum, UnitGrid {
	readonly modulusBits: 32 | 64;
	/** This participant's noise share, in integer units. Absent for an exact sum. */
	readonly sigmaLocal?: number | undefined;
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
	// Copies, because a view would let the function reach or change other units.
	const write = (start: number, end: number, vector: Float64Array) => {
		const own = features.slice(start * columns.length, end * columns.length);
		sum.write({ features: own, labels: labels.slice(start, end), rows: end - start }, vector);
	};
	const layers = emptyLayers(sum.length);
	addUnits(sum, unitStarts, write, layers);
	const integers = integersOf(roundedSums(layers), sum);

	const noise = new Noise();
	const { sigmaLocal: sigma, scale, length, modulusBits } = sum;
	const sensitivity = sensitivityOf(scale, length, modulusBits);
	if (sigma !== undefined)
		noise.add(integers, { name: "sum", reads: PARTITIONS, isShare: true, sigma, sensitivity });
	return seal({ vector: residuesOf(integers, modulusBits) }, noise.draws);
}
