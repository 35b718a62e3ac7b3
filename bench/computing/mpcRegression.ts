/** A logistic regression under MPC with intercontinental latency. */
import type { DatasetSchema } from "../../src/data/schema.ts";
import { logisticRegression } from "../../src/techniques/mpc/programs/training/logisticRegression.ts";
import { StageCircuit } from "../../src/techniques/mpc/stageCircuit.ts";
import type { Cell } from "../bench.ts";
import { computeInOneProcess } from "./partiesInOneProcess.ts";

const PARTIES = 3;
const SITES = 2;
const ROWS = 1024;
/** The number of columns, of which the last is the intercept. */
const COLUMNS = 32;
const STEPS = 16;
/** The program's fixed-point representation of 1 for a feature. */
const ONE = 2 ** 12;

/** Runs 16 gradient descent steps over eight batches of 1024 records with 31 features. */
export async function trainRegression(delayMs: number): Promise<Readonly<Record<string, Cell>>> {
	const choice = logisticRegression.schema.parse({
		name: "logistic_regression",
		positive: { column: "label", equals: 1 },
		features: Array.from({ length: COLUMNS - 1 }, (_, i) => ({ column: `x${i}`, bounds: [-1, 1] })),
		recordsPerSite: ROWS / SITES,
		heldOut: 0,
		solver: "descent",
		sigmoid: "narrow",
		rate: 1,
		steps: STEPS,
		batches: 8,
	});
	const stage = new StageCircuit("p127", { parties: PARTIES, contributors: SITES, isPrivate: false });
	// The choice names all features, so no schema is needed.
	logisticRegression.write(stage, choice, {} as DatasetSchema);
	const inputs = Array.from({ length: PARTIES }, (_, party) => (party < SITES ? records(party) : {}));
	const { prepared, cost } = await computeInOneProcess(stage.build(), inputs, delayMs);
	return {
		parties: PARTIES,
		"delay ms": delayMs,
		"rounds before the data": prepared.rounds,
		"rounds after": cost.rounds,
		"rounds a step": cost.rounds / STEPS,
		"MB a party before": prepared.bytes / 1e6,
		"MB a party after": cost.bytes / 1e6,
		"seconds before": prepared.wallSeconds,
		"seconds after": cost.wallSeconds,
		"CPU seconds a party": (prepared.cpuSeconds + cost.cpuSeconds) / PARTIES,
	};
}

/** Generates an organization's input, with features that are higher where the label is 1. */
function records(site: number): Readonly<Record<string, Float64Array>> {
	const rows = ROWS / SITES;
	const labelOf = (row: number) => (row + site) % 2;
	return {
		training: Float64Array.from({ length: rows * COLUMNS }, (_, i) => {
			const [row, column] = [Math.floor(i / COLUMNS), i % COLUMNS];
			if (column === COLUMNS - 1) return ONE;
			return Math.round(ONE * (0.3 * labelOf(row) + 0.6 * Math.sin(row * (column + 1))));
		}),
		trainingTargets: Float64Array.from({ length: rows }, (_, row) => labelOf(row)),
	};
}
