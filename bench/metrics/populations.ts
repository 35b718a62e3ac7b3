/** Generated populations whose labels are hard to measure a model on, and samples from them. */
import { type Dataset, gather } from "../../src/data/dataset.ts";
import { type DatasetSchema, datasetSchemaShape, prepare } from "../../src/data/schema.ts";

export type Random = () => number;

/** Codes as a file would hold them, and the same records as a model's inputs. */
export interface Records {
	readonly schema: DatasetSchema;
	readonly raw: Dataset;
	readonly prepared: Dataset;
	/** Each unit's first row, followed by the number of rows. A unit is a person, or else a row. */
	readonly unitStarts: Uint32Array;
}

export interface Population {
	readonly name: string;
	/** The bounds of a number, which are as loose as measured ones are, or the number of classes. */
	readonly label: readonly [number, number] | number;
	readonly hasPersons?: true;
	/** @param own what the person adds to all of their rows, which no column shows */
	drawLabel(features: readonly number[], own: number, random: Random): number;
}

const COLUMNS = ["first", "second", "share", "flag"];
const MAX_ROWS_PER_PERSON = 9;

export function drawNormal(random: Random): number {
	return Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
}

function drawEvent(logOdds: number, random: Random): number {
	return Number(random() < 1 / (1 + Math.exp(-logOdds)));
}

export const POPULATIONS: readonly Population[] = [
	{
		name: "normal",
		label: [-32, 32],
		drawLabel: ([a = 0, b = 0], _, random) => 0.8 * a + 0.6 * b + drawNormal(random),
	},
	{
		name: "skewed",
		label: [-8192, 524_288],
		drawLabel: ([, , share = 0, flag = 0], _, random) =>
			Math.exp(5.2 + 2.2 * flag + 0.5 * share + 1.25 * drawNormal(random)),
	},
	{
		name: "zero-inflated",
		label: [-16, 256],
		drawLabel: ([a = 0], _, random) =>
			drawEvent(a - 1, random) * Math.exp(0.4 * a + 0.8 * drawNormal(random)),
	},
	{
		name: "rare costs",
		label: [0, 20_000],
		drawLabel: ([, , share = 0], _, random) =>
			Number(random() < 0.08 * share ** 2) * Math.min(20_000, Math.exp(8 + 0.5 * drawNormal(random))),
	},
	{
		name: "outliers",
		label: [0, 1024],
		drawLabel: ([a = 0, , share = 0], _, random) =>
			125 + 10 * a + 80 * share + 10 * drawNormal(random) + 300 * Number(random() < 0.006),
	},
	{
		name: "clustered number",
		label: [-32, 32],
		hasPersons: true,
		drawLabel: ([a = 0, b = 0], own, random) => 0.8 * a + 0.6 * b + 0.9 * own + 0.4 * drawNormal(random),
	},
	{
		name: "rare outcome",
		label: 2,
		drawLabel: ([a = 0, b = 0, , flag = 0], _, random) =>
			drawEvent(-4.3 + 0.9 * a + 1.1 * b + 1.5 * flag, random),
	},
	{
		name: "common outcome",
		label: 2,
		drawLabel: ([a = 0, b = 0], _, random) => drawEvent(-2.1 + 1.2 * a + 0.9 * b, random),
	},
	{
		name: "multi-class",
		label: 4,
		drawLabel([a = 0, b = 0, , flag = 0], _, random) {
			const scores = [1, 1.5 * a + 0.5, 1.5 * b, 2 * flag - a - 1.5].map(
				(score) => score - Math.log(-Math.log(random())),
			);
			return scores.indexOf(Math.max(...scores));
		},
	},
	{
		name: "clustered outcome",
		label: 2,
		hasPersons: true,
		drawLabel: ([a = 0, b = 0], own, random) => drawEvent(-1 + 1.5 * a + b + 2.5 * own, random),
	},
];

function describePopulation({ label, hasPersons }: Population): DatasetSchema {
	const listClasses = (count: number) => Array.from({ length: count }, (_, i) => String(i));
	return datasetSchemaShape.parse({
		name: "generated",
		...(hasPersons && { person: "person" }),
		label:
			typeof label === "number"
				? { kind: "class", column: "label", classes: listClasses(label) }
				: { kind: "number", column: "label", bounds: label },
		features: {
			scale: "symmetric",
			columns: COLUMNS.map((name, i) => ({ kind: "number", name, bounds: i < 2 ? [-5, 5] : [0, 1] })),
		},
	});
}

/** Draws whole units until there are at least `rows` rows. A person's rows share the first column. */
export function drawRecords(population: Population, rows: number, random: Random): Records {
	const [features, labels, starts]: [number[], number[], number[]] = [[], [], [0]];
	while (labels.length < rows) {
		const [first, own] = [drawNormal(random), drawNormal(random)];
		const visits = population.hasPersons ? 1 + Math.floor(MAX_ROWS_PER_PERSON * random()) : 1;
		for (let visit = 0; visit < visits; visit++) {
			const row = [first, drawNormal(random), random(), Number(random() < 0.25)];
			features.push(...row);
			labels.push(population.drawLabel(row, own, random));
		}
		starts.push(labels.length);
	}

	const schema = describePopulation(population);
	const raw = {
		features: Float32Array.from(features),
		labels: Float32Array.from(labels),
		rows: labels.length,
		columns: COLUMNS,
		labelNames: schema.label.kind === "class" ? schema.label.classes : [],
	};
	return { schema, raw, prepared: prepare(raw, schema), unitStarts: Uint32Array.from(starts) };
}

/** Some units of a set of records. */
export interface Sample {
	readonly rows: Int32Array;
	/** The model's inputs, grouped by person if the schema names persons. */
	readonly dataset: Dataset;
}

/** Draws units with replacement until there are at least `rows` rows, so that the records are the exact population. */
export function drawSample({ schema, prepared, unitStarts }: Records, rows: number, random: Random): Sample {
	const [chosen, starts]: [number[], number[]] = [[], [0]];
	while (chosen.length < rows) {
		const unit = Math.floor(random() * (unitStarts.length - 1));
		for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) chosen.push(row);
		starts.push(chosen.length);
	}
	const indices = Int32Array.from(chosen);
	const persons = schema.person !== undefined && { personStarts: Uint32Array.from(starts) };
	return { rows: indices, dataset: { ...gather(prepared, indices), ...persons } };
}
