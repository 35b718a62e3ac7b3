/** Tables whose columns are assigned round-robin to three organizations. */
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { catalog } from "../../src/data/catalog.ts";
import { type Dataset, gather } from "../../src/data/dataset.ts";
import { columnsOf, type Features } from "../../src/data/features/featureColumns.ts";
import type { RandomWords } from "../../src/privacy/samplers/randomWords.ts";
import type { Columns } from "./verticalTreesRounds.ts";

const ORGANIZATIONS = [0, 1, 2];
const GENERATED_COLUMNS = 24;

/**
 * For each generated table, each organization's term of the log-odds. Column c belongs to organization c mod
 * 3.
 */
const TERMS: Readonly<Record<string, (x: Float32Array, k: number) => number>> = {
	within: (x, k) => 2 * Math.sin(4 * x[k]!) + (x[k + 3]! > 0 && x[k + 6]! > 0 ? 2.25 : -0.75),
	across: (x, k) => 2 * x[k]! + 6 * x[k + 3]! * x[k + 7]!,
};

export const TABLES = ["spambase", "breast-cancer", "digits-8x8", ...Object.keys(TERMS)];

/**
 * Returns each organization's columns, with the records in random order.
 * @param rows the number of rows of a generated table
 */
export async function dealtTable(name: string, rows: number, words: RandomWords): Promise<Columns[]> {
	const term = TERMS[name];
	if (term === undefined) {
		const whole = await loadCatalogDataset(name, "data");
		const ranks = Array.from(whole.labels, () => words.word53());
		const order = Int32Array.from(ranks.keys()).sort((a, b) => ranks[a]! - ranks[b]!);
		return dealt(gather(whole, order), catalog.get(name)!.description.features);
	}
	const features = new Float32Array(rows * GENERATED_COLUMNS).map(() => words.word() / 2 ** 31 - 1);
	const labels = new Float32Array(rows).map((_, row) => {
		const logOdds = ORGANIZATIONS.reduce(
			(sum, k) => sum + term(features.subarray(row * GENERATED_COLUMNS), k),
			0,
		);
		return words.word() / 2 ** 32 < 1 / (1 + Math.exp(-logOdds)) ? 1 : 0;
	});
	return dealt(
		{ features, labels, rows, labelNames: ["no", "yes"] },
		{ count: GENERATED_COLUMNS, bounds: [-1, 1], scale: "symmetric" },
	);
}

function dealt(whole: Omit<Dataset, "columns">, described: Features): Columns[] {
	const all = columnsOf(described);
	return ORGANIZATIONS.map((organization) => {
		const isOwn = (_: unknown, cell: number) => (cell % all.length) % ORGANIZATIONS.length === organization;
		const columns = all.filter(isOwn);
		const holdsLabels = organization === 0;
		return {
			description: {
				name: `columns-${organization}`,
				key: "key",
				label: holdsLabels
					? { kind: "class", column: "class", classes: [...whole.labelNames] }
					: { kind: "none" },
				features: { scale: described.scale, columns },
			},
			dataset: {
				...whole,
				features: whole.features.filter(isOwn),
				labels: holdsLabels ? whole.labels : new Float32Array(whole.rows),
				columns: columns.map(({ name }) => name),
			},
		};
	});
}
