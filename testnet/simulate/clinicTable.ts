/** A simulated clinic's table, with curves, interactions, missing values, a skewed cost and a time to an event. */
import { seededRandomForTests } from "./seededRandom.ts";

const WARDS = ["medicine", "surgery", "geriatrics", "cardiology"];
const LABS = Array.from({ length: 10 }, (_, index) => `lab${index + 1}`);
export const CLINIC_FEATURES = ["age", "crp", "bmi", "sex", "ward", ...LABS];
const COLUMNS = [...CLINIC_FEATURES, "cost", "days", "died"];

/** Returns a schema whose label is `ill`. The other outcomes are among its columns, so a job must choose its features. */
export function buildClinicSchema(name: string, costBounds: readonly [number, number] = [0, 1e6]) {
	const number = (bounds: readonly number[]) => ({ kind: "number", bounds });
	const columns = {
		age: number([0, 120]),
		crp: number([0, 500]),
		bmi: { ...number([10, 70]), missing: 27 },
		sex: { kind: "category", values: ["female", "male"] },
		ward: { kind: "category", values: WARDS },
		...Object.fromEntries(LABS.map((lab) => [lab, number([-10, 10])])),
		cost: number(costBounds),
		days: number([0, 3650]),
		died: { kind: "yes-no" },
	};
	const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
	return { name, label, features: { scale: "symmetric", columns } };
}

/** Returns a CSV file. */
export function simulateClinic(rows: number, seed: number): string {
	const uniform = seededRandomForTests(seed);
	const normal = () => Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform());

	const lines = Array.from({ length: rows }, () => {
		const [age, crp, bmi] = [20 + 70 * uniform(), Math.exp(2 + normal()), 27 + 4 * normal()];
		const [isMale, ward] = [uniform() < 0.5, Math.floor(WARDS.length * uniform())];
		const labs = LABS.map(normal);
		const [first = 0, second = 0, third = 0] = labs;
		const smooth = (age - 55) / 25 + 0.5 * (Math.log(crp) - 2) + ((bmi - 27) / 6) ** 2 + 0.2 * ward - 1;
		const score = smooth + first * second + (isMale ? third : -third);

		const days = (-1500 * Math.log(1 - uniform())) / Math.exp(0.6 * score);
		const followed = 100 + 3000 * uniform();
		return [
			...[age.toFixed(0), crp.toFixed(1), uniform() < 0.1 ? "" : bmi.toFixed(1)],
			...[isMale ? "male" : "female", WARDS[ward], ...labs.map((lab) => lab.toFixed(2))],
			Math.exp(8 + 0.3 * score + 0.6 * normal()).toFixed(0),
			...[Math.ceil(Math.min(days, followed)), days <= followed ? "yes" : "no"],
			uniform() < 1 / (1 + Math.exp(-score)) ? "yes" : "no",
		].join(",");
	});
	return `${[[...COLUMNS, "ill"].join(","), ...lines].join("\n")}\n`;
}
