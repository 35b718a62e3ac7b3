import { expect, it } from "vitest";
import { phaseOf } from "#src/techniques/training/job/additiveChoice.ts";
import { batchOf, drawsOf, explained, fitted, jobOf, predictions } from "./fitting.ts";

const COLUMNS = [
	{ name: "c", kind: "category", values: [], codes: true },
	{ name: "x", kind: "number", bounds: [-5, 5], missing: 0 },
];
const LABEL = { column: "y", kind: "number", bounds: [-10, 10] };

/** Trains on 30 codes whose effects are -1 and 1. */
async function trained(cells: number, seed: number, voidPhase?: string) {
	const model = { kind: "additive", cells };
	const job = jobOf(COLUMNS, LABEL, { model, training: { rounds: 50 } });
	const { normal } = drawsOf(1);
	const rows = Array.from({ length: 1000 }, (_, i) => {
		const x = normal();
		return [-2 - (i % 30), x, 2 * (i % 2) - 1 + x + 0.3 * normal()];
	});
	const isVoid = (round: number) => phaseOf(job.schedule, round) === voidPhase;
	const batch = batchOf(job, rows);
	const { parameters } = fitted(job, batch, { sigma: 3, seed, isVoid });
	const [predicted] = await predictions(job, parameters, batchOf(job, [[-4000, 0, 0]]));
	return {
		unseenEffect: Math.abs(10 * predicted!),
		fit: explained(await predictions(job, parameters, batch), batch),
	};
}

it.each([
	[128, 1],
	[64, 17],
	[64, 25],
])(
	"gives an unseen code no weight after empty buckets were merged: %d cells, seed %d",
	async (cells, seed) => {
		expect((await trained(cells, seed)).unseenEffect).toBeLessThan(0.5);
	},
);

it.each(["quantiles", "label", "means", "covariances"])(
	"fits well if all rounds of %s were void",
	async (phase) => {
		expect((await trained(128, 2, phase)).fit).toBeGreaterThan(0.9);
	},
);
