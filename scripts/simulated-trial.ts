/**
 * Generates data/simulated-trial.csv.gz, a synthetic clinical trial for the survival analysis example. All
 * values come from a seeded generator. Usage: `npx node scripts/simulated-trial.ts`.
 */
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { seededRandomForTests } from "../src/data/testnetPartition.ts";

const PATIENTS = 600;
const MONTHS = 48;
/** Monthly hazard of death: a third lower with treatment, and rising with age. */
const HAZARD = { control: 0.035, treatment: 0.022 } as const;
const LEAVING = 0.008;

export function simulatedTrial(): string {
	const random = seededRandomForTests(1958);
	const waiting = (rate: number) => Math.floor(-Math.log(1 - random()) / rate);
	const rows = Array.from({ length: PATIENTS }, (_, i) => {
		const arm = i % 2 === 0 ? "control" : "treatment";
		const age = 40 + Math.floor(45 * ((random() + random()) / 2));
		const death = waiting(HAZARD[arm] * Math.exp(0.03 * (age - 62)));
		// Patients enroll over two years, and some are lost to follow-up.
		const last = Math.min(MONTHS - Math.floor(24 * random()), waiting(LEAVING));
		return [arm, age, Math.min(death, last), death <= last ? "died" : "alive"].join(",");
	});
	return ["arm,age,months,outcome", ...rows, ""].join("\n");
}

if (process.argv[1] !== undefined && resolve(process.argv[1]) === import.meta.filename)
	writeFileSync(
		join(import.meta.dirname, "../data/simulated-trial.csv.gz"),
		gzipSync(simulatedTrial(), { level: 9 }),
	);
