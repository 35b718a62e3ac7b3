/** Generated patients, as differently kept registries would export them. */
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";

export interface Habits {
	readonly seed: number;
	readonly rows?: number;
	readonly pounds?: boolean;
	/** Writes F and M for female and male. */
	readonly letters?: boolean;
	/** Leaves some labels empty, and has one more column. */
	readonly hasGaps?: boolean;
	readonly rowsPerPerson?: number;
}

export function patientsCsv({
	seed,
	rows = 1500,
	pounds,
	letters,
	hasGaps,
	rowsPerPerson = 1,
}: Habits): string {
	const random = seededRandomForTests(seed);
	const lines = Array.from({ length: rows * rowsPerPerson }, (_, row) => {
		const [age, kilograms] = [Math.floor(30 + 60 * random()), 50 + 30 * (random() + random())];
		const [isFemale, ward] = [random() < 0.5, Math.floor(3 * random())];
		const admitted = new Date(Date.UTC(2022, 0, 1) + 6e10 * random()).toISOString().slice(0, 16);
		const isIll = (age - 60) / 30 + (ward - 1) / 2 + (random() - 0.5) > 0;
		return [
			`p${seed}-${Math.floor(row / rowsPerPerson)}`,
			age,
			(pounds ? 2.2046 * kilograms : kilograms).toFixed(1),
			(letters ? ["M", "F"] : ["male", "female"])[Number(isFemale)],
			["east", "north", "west"][ward],
			admitted,
			hasGaps && row % 50 === 7 ? "" : isIll ? "sick" : "well",
			...(hasGaps ? ["x"] : []),
		].join(",");
	});
	return `id,age,weight,sex,ward,admitted,ill${hasGaps ? ",note" : ""}\n${lines.join("\n")}\n`;
}
