/**
 * The datasets bundled in data/, with their public schemas.
 * Bounds come from each dataset's public documentation (pixel ranges, percentages), or are round numbers for
 * the physical quantity. A federation must likewise choose its bounds from public knowledge.
 */
import type { DatasetSchema } from "./schema.ts";

export interface CatalogEntry {
	/** Names in the data folder: one CSV, or IDX images and labels. */
	readonly files: readonly [csv: string] | readonly [images: string, labels: string];
	readonly rows: number;
	readonly description: DatasetSchema;
}

const digits = Array.from({ length: 10 }, (_, i) => String(i));
const letters = Array.from({ length: 26 }, (_, i) => String.fromCharCode(65 + i));

/** Mean, standard error and worst of ten measurements of cell nuclei: radius .. fractal dimension. */
const nuclei: [number, number][] = [
	...([
		[5, 30],
		[5, 40],
		[40, 200],
		[100, 2500],
		[0.05, 0.17],
		[0, 0.35],
		[0, 0.45],
		[0, 0.2],
		[0.1, 0.3],
		[0.04, 0.1],
	] as [number, number][]),
	...([
		[0, 3],
		[0, 5],
		[0, 22],
		[0, 300],
		[0, 0.03],
		[0, 0.14],
		[0, 0.4],
		[0, 0.05],
		[0, 0.08],
		[0, 0.03],
	] as [number, number][]),
	...([
		[5, 40],
		[10, 50],
		[50, 250],
		[150, 4300],
		[0.05, 0.25],
		[0, 1.1],
		[0, 1.3],
		[0, 0.3],
		[0.15, 0.7],
		[0.05, 0.21],
	] as [number, number][]),
];

/**
 * 48 word and 6 character frequencies in percent, clamped where higher rates add no information, and three
 * run lengths of capitals.
 */
const mail: [number, number][] = [
	...Array.from({ length: 48 }, (): [number, number] => [0, 4]),
	...Array.from({ length: 6 }, (): [number, number] => [0, 1]),
	[0, 10],
	[0, 100],
	[0, 1000],
];

/** The public datasets by name, as in `althing testnet --data NAME`. */
export const catalog: ReadonlyMap<string, CatalogEntry> = new Map(
	[
		entry(["digits-8x8.csv.gz"], 1797, {
			name: "digits-8x8",
			label: { kind: "class", column: "digit", classes: digits },
			features: { count: 64, bounds: [0, 16], scale: "unit" },
		}),
		entry(["breast-cancer.csv.gz"], 569, {
			name: "breast-cancer",
			label: { kind: "class", column: "diagnosis", classes: ["benign", "malignant"] },
			features: { count: 30, bounds: nuclei, scale: "symmetric" },
		}),
		entry(["spambase.csv.gz"], 4601, {
			name: "spambase",
			label: { kind: "class", column: "type", classes: ["nonspam", "spam"] },
			features: { count: 57, bounds: mail, scale: "unit" },
		}),
		entry(["letter-recognition.csv.gz"], 20000, {
			name: "letter-recognition",
			label: { kind: "class", column: "lettr", classes: letters },
			features: { count: 16, bounds: [0, 15], scale: "symmetric" },
		}),
		entry(["mnist10k-images-idx3-ubyte.gz", "mnist10k-labels-idx1-ubyte.gz"], 10000, {
			name: "mnist10k",
			label: { kind: "class", column: "digit", classes: digits },
			features: { count: 784, bounds: [0, 255], scale: "unit" },
		}),
		entry(["simulated-trial.csv.gz"], 600, {
			name: "simulated-trial",
			label: { kind: "class", column: "outcome", classes: ["alive", "died"] },
			features: {
				scale: "symmetric",
				columns: [
					{ name: "arm", kind: "category", values: ["control", "treatment"] },
					{ name: "age", kind: "number", bounds: [18, 100] },
					{ name: "months", kind: "number", bounds: [0, 60] },
				],
			},
		}),
	].map((item) => [item.description.name, item]),
);

function entry(files: CatalogEntry["files"], rows: number, description: DatasetSchema): CatalogEntry {
	return { files, rows, description };
}
