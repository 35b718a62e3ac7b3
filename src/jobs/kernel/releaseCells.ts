/** Adds noise to a sparse sum. A plan proposes only the grid and the size of the noise. */

import { makeSum, misuse } from "../../privacy/kernel/custody.ts";
import { encodeCells } from "../../privacy/kernel/encodeCells.ts";
import { Noise } from "../../privacy/kernel/noise.ts";
import type { Noised } from "../../privacy/kernel/opaque.ts";
import { seal } from "../../privacy/kernel/sealing.ts";
import type { CellSum } from "../../privacy/kernel/sumCells.ts";
import type { UnitGrid } from "../../privacy/kernel/unitSums.ts";
import type { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { residuesOf } from "../../privacy/signedSums.ts";
import { valuesOf } from "../../privacy/values.ts";
import type { UnitChoice } from "../keys/privacyUnit.ts";
import type { LocalJob, LocalOutcome } from "../localJob.ts";
import type { ContributeTask, LocalContribution } from "../sumRounds.ts";
import { passedFor } from "./records.ts";

interface SharePlan {
	readonly encoding: UnitGrid & { readonly modulusBits: number };
	/** This participant's noise share, in integer units. */
	readonly sigmaLocal: number;
}

/**
 * The `contribute` task of a job whose pass makes a sparse sum. Admission ensures that a private job protects persons
 * exactly if its schema names them.
 * @throws AlthingError `privacy.misuse`, `privacy.bad_sigma`, `workers.protocol`
 */
export function contributeCells(
	job: Pick<LocalJob, "records" | "description"> & { readonly plan: SharePlan },
	{ streamed, omitsRecords }: Pick<ContributeTask, "streamed" | "omitsRecords">,
): LocalOutcome<LocalContribution> {
	const { encoding, sigmaLocal: sigma } = job.plan;
	const { cells } = passedFor(job, streamed, "cells")!;
	const { integers, reads, l2 } = encodeCells(cells, encoding, job.description.person !== undefined);
	const origin = { reads, samplingRate: 1 };
	const sum = makeSum({ totals: valuesOf(integers), storage: integers, bound: l2, isWhole: true, origin });

	const noise = new Noise(undefined, { omitsRecords });
	const vector = residuesOf(noise.addTo(sum, { name: "query", sigma, isShare: true }), encoding.modulusBits);
	return { result: { output: seal({ vector }, noise.draws) }, transfer: [vector.buffer as ArrayBuffer] };
}

/** The plan of an organization that adds all the noise itself. */
export interface CentralPlan<Answer> {
	readonly grid: UnitGrid;
	/** In integer units. */
	readonly noise: { readonly sigma: number } | { readonly laplaceScale: number };
	/** Computes the answer from the integers with their noise. */
	estimate(noised: Float64Array): Answer;
}

/**
 * Answers with exactly sampled noise, as if a person's rows at all of their organizations were here.
 * @param privacy of the question as it was asked
 * @throws AlthingError `privacy.misuse`
 */
export function answerCells<Answer>(
	cells: CellSum,
	{ unit, sitesPerPerson: sites = 1 }: UnitChoice,
	plan: CentralPlan<Answer>,
	words?: RandomWords,
): Noised<Answer> {
	const { integers, reads, l1, l2 } = encodeCells(cells, plan.grid, unit === "person");
	const [noise, name] = [new Noise(), "query"];

	if ("sigma" in plan.noise) {
		const { sigma } = plan.noise;
		noise.addExactly(integers, { name, reads, coversSites: true, sensitivity: sites * l2, sigma }, words);
	} else {
		if (l1 === undefined) throw misuse("Laplace noise needs caps on rows");
		// A shift that is spread over a section's cells is dominated by the same shift in one cell, because shifts of a
		// log-concave distribution add up exactly under group privacy.
		const reach = { sensitivity: sites * l1.each, touched: l1.sections };
		noise.addLaplace(integers, { name, reads, scale: plan.noise.laplaceScale, ...reach }, words);
	}
	return seal(plan.estimate(integers), noise.draws);
}
