/** A generated cohort of three hospitals, in which a few planted patients have unusual values and no BMI. */
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Table } from "../trial/trying.ts";

export const SITES = 3;
const PATIENTS = 360;

/** No other patient comes near these. */
export const PLANTED = { age: 103.71, cd4: 1937.43 };

export interface Planting {
	/** How many patients are planted. All are at the second hospital. */
	readonly count: number;
	readonly died: 0 | 1;
}

/** Row `n` is at the hospital `n % SITES`. The other patients depend on the seed alone. */
export function generateCohort(seed: number, { count, died }: Planting): Table {
	const random = seededRandomForTests(seed);
	const pick = (...levels: string[]) => levels[Math.floor(levels.length * random())]!;
	const rows = Array.from({ length: PATIENTS }, (_, row) => {
		const [age, bmi] = [30 + 55 * random(), 18 + 16 * random()];
		const patient = {
			age,
			cd4: 80 + 1100 * random(),
			bmi,
			obese: bmi > 26 ? "yes" : "no",
			arm: pick("control", "drug"),
			grade: pick("I", "II", "III"),
			pressure: 100 + age / 2 + 30 * random(),
			visits: Math.floor(1 + 5 * random()),
			days: Math.ceil(3000 * random()),
			died: Number(random() < 0.45),
			cause: pick("censored", "death", "relapse"),
			risk: 0.1 + 0.8 * random(),
		};
		const isPlanted = row % SITES === 1 && row < count * SITES;
		return isPlanted ? { ...patient, ...PLANTED, bmi: null, obese: null, died } : patient;
	});
	const columns = Object.keys(rows[0]!) as (keyof (typeof rows)[0])[];
	return Object.fromEntries(columns.map((name) => [name, rows.map((row) => row[name])]));
}
