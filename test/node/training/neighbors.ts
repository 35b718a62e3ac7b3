/** A generated table, and the single records that once changed what its proposal published. */
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";

const USUAL = { id: "added", age: 44, hiv: "no", stage: 2, unit: 101, sex: "male", ill: 1 };

type Cells = Partial<Record<keyof typeof USUAL, string | number>>;

export const ODD_CELLS: readonly Cells[] = [
	{ ill: 9 },
	{ stage: "X" },
	{ hiv: "refused" },
	{ unit: 101.5 },
	{ sex: "diverse" },
];

/** Returns a line of the table with these cells. */
export function writeRecord(cells: Cells): string {
	return `${Object.values({ ...USUAL, ...cells }).join(",")}\n`;
}

/** The default size is not at an edge of its public rounding, so that a neighboring file has the same public size. */
export function buildTable({ seed, rows = 3010 }: { seed: number; rows?: number }): string {
	const random = seededRandomForTests(seed);
	const pick = (count: number) => Math.floor(count * random());
	const records = Array.from({ length: rows }, (_, row) => {
		const [age, stage] = [20 + pick(60), 1 + pick(4)];
		const ill = Number((age - 50) / 30 + (stage - 2.5) / 3 + random() - 0.5 > 0);
		const [hiv, sex] = [pick(5) ? "no" : "yes", pick(2) ? "female" : "male"];
		return writeRecord({ id: `p${seed}-${row}`, age, hiv, stage, unit: 100 + pick(8), sex, ill });
	});
	return `${Object.keys(USUAL).join(",")}\n${records.join("")}`;
}
