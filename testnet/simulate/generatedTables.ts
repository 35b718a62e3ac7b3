/** Synthetic tabular data for testing tree models, with categories, missing values, skew and interactions. */
import { type Dataset, gather } from "../../src/data/dataset.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import { type DatasetSchema, prepare } from "../../src/data/schema.ts";
import type { SplitDataset } from "../../src/data/split/partition.ts";
import { predict, type TreeModel } from "../../src/techniques/trees/model/treeModel.ts";
import { seededRandomForTests } from "./seededRandom.ts";

export interface DescribedTable {
	readonly description: DatasetSchema;
	/** The raw records, with categories as codes, as `prepare` expects. */
	readonly records: Dataset;
}

interface Chance {
	uniform(): number;
	normal(): number;
}

interface Generator {
	readonly description: DatasetSchema;
	/** Generates the codes of one record, followed by its label. */
	record(chance: Chance): number[];
}

const number = (name: string, least: number, largest: number) =>
	({ name, kind: "number", bounds: [least, largest] as [number, number] }) as const;
const happens = ({ uniform }: Chance, logOdds: number) => Number(uniform() < 1 / (1 + Math.exp(-logOdds)));

const PATIENTS: DatasetSchema["features"] = {
	scale: "symmetric",
	columns: [
		number("age", 18, 100),
		number("pressure", 50, 220),
		{ ...number("lactate", 0, 20), missing: 1 },
		number("pulse", 30, 180),
		number("weight", 30, 200),
		{ name: "smokes", kind: "yes-no" },
		{ name: "ward", kind: "category", values: ["medicine", "surgery", "heart", "lungs"] },
		number("distance", 0, 100),
	],
};

/**
 * Risk is U-shaped in pressure, rises with measured lactate, and has the interactions age x smokes and pulse
 * x ward.
 */
function patient({ uniform, normal }: Chance): { codes: number[]; risk: number } {
	const [age, pressure, pulse] = [Math.round(18 + 75 * uniform()), normal(), normal()];
	const lactate = uniform() < 0.3 ? Number.NaN : Math.exp(0.5 + 0.6 * normal());
	const [smokes, ward] = [Number(uniform() < 0.35), Math.floor(4 * uniform())];
	const risk =
		-1.6 +
		0.9 * pressure ** 2 +
		(Number.isNaN(lactate) ? -0.8 : 1.5 * Math.log(lactate)) +
		((age - 55) / 20) * (smokes ? 2.2 : 0.3) +
		pulse * [0, -1.2, 1.8, 0.4][ward]!;
	return {
		codes: [
			age,
			125 + 20 * pressure,
			lactate,
			80 + 14 * pulse,
			78 + 13 * normal(),
			smokes,
			ward,
			100 * uniform(),
		],
		risk,
	};
}

const GENERATORS = {
	readmissions: {
		description: {
			name: "readmissions",
			label: { kind: "class", column: "readmitted", classes: ["no", "yes"] },
			features: PATIENTS,
		},
		record(chance) {
			const { codes, risk } = patient(chance);
			return [...codes, happens(chance, risk)];
		},
	},
	/** A regression, whose bounds are far wider than its labels. */
	stays: {
		description: {
			name: "stays",
			label: { kind: "number", column: "days", bounds: [0, 365] },
			features: PATIENTS,
		},
		record(chance) {
			const { codes, risk } = patient(chance);
			return [...codes, 15 + risk + chance.normal()];
		},
	},
	/** Risk depends on a ratio, a two-column rule and a three-column rule. Four columns are pure noise. */
	loans: {
		description: {
			name: "loans",
			label: { kind: "class", column: "outcome", classes: ["repaid", "defaulted"] },
			features: {
				scale: "symmetric",
				columns: [
					number("income", 0, 300_000),
					number("debt", 0, 300_000),
					...["utilization", "tenure", "enquiries", "savings", "a", "b", "c", "d"].map((name) =>
						number(name, 0, 1),
					),
				],
			},
		},
		record(chance) {
			const [income, debt] = [45_000 * Math.exp(0.6 * chance.normal()), 20_000 * Math.exp(chance.normal())];
			const others = Array.from({ length: 8 }, chance.uniform);
			const [utilization = 0, tenure = 0, enquiries = 0, savings = 0] = others;
			const risk =
				-2.2 +
				Math.min(3, 1.2 * (debt / income)) +
				(utilization > 0.6 !== tenure > 0.4 ? -1 : 2) +
				(enquiries > 0.5 && savings < 0.5 && income < 60_000 ? 3 : 0);
			return [income, debt, ...others, happens(chance, risk)];
		},
	},
} satisfies Record<string, Generator>;

export function isGenerated(name: string): name is keyof typeof GENERATORS {
	return Object.hasOwn(GENERATORS, name);
}

export function generatedTable(name: keyof typeof GENERATORS, rows: number, seed = 1): DescribedTable {
	const { description, record }: Generator = GENERATORS[name];
	const uniform = seededRandomForTests(seed);
	const normal = () => Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform());
	const all = Array.from({ length: rows }, () => record({ uniform, normal }));
	const records = {
		features: Float32Array.from(all.flatMap((one) => one.slice(0, -1))),
		labels: Float32Array.from(all, (one) => one.at(-1)!),
		rows,
		columns: columnsOf(description.features).map((column) => column.name),
		labelNames: description.label.kind === "class" ? description.label.classes : [],
	};
	return { description, records };
}

/**
 * Splits a table among organizations at random, with a fifth of the records as test sets.
 * @returns each organization's normalized records, and the pooled raw records
 */
export function dealt(
	{ description, records }: DescribedTable,
	count: number,
	seed = 1,
): { sites: SplitDataset[]; pooled: SplitDataset } {
	const uniform = seededRandomForTests(1000 + seed);
	const lots = Array.from(records.labels, () => ({
		site: Math.floor(count * uniform()),
		isHeldOut: uniform() < 0.2,
	}));
	const prepared = prepare(records, description);
	const partsOf = (all: Dataset, site?: number): SplitDataset => {
		const own = Int32Array.from(lots.keys()).filter((row) => site === undefined || lots[row]!.site === site);
		const part = (isHeldOut: boolean) =>
			gather(
				all,
				own.filter((row) => lots[row]!.isHeldOut === isHeldOut),
			);
		return { train: part(false), heldOut: part(true) };
	};
	return {
		sites: Array.from({ length: count }, (_, site) => partsOf(prepared, site)),
		pooled: partsOf({
			...prepared,
			features: records.features,
			columns: records.columns,
			...(description.label.kind === "number" ? { labels: records.labels } : {}),
		}),
	};
}

/**
 * Returns the fraction of records that the model classifies correctly.
 * @param records raw records, with categories as codes
 */
export function accuracyOf(model: TreeModel, { features, labels, rows }: Dataset): number {
	const outputs = model.intercept.length;
	const probabilities = predict(model, features);
	const isRight = (label: number, row: number) => {
		const own = probabilities.subarray(row * outputs, (row + 1) * outputs);
		return label === (outputs === 1 ? Math.round(own[0]!) : own.indexOf(Math.max(...own)));
	};
	return labels.filter(isRight).length / rows;
}
