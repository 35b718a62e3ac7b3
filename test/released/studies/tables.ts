/**
 * The generated tables of the pinned studies. They use only arithmetic that gives the same bits on every processor.
 * Never change a column, because the recorded answers follow from it. A new column goes at the end.
 */
import { seededWordsForTests } from "../../src/privacy/seededWordsForTests.ts";

export interface Layout {
	/** The number of rows at each organization. */
	readonly sites: readonly number[];
	/** The number of consecutive rows that belong to one person. Without it, the schema names no person. */
	readonly rowsPerPerson?: number;
}

/** One code per column: a number, 0 or 1, or the index of a category. NaN is a missing value. */
export type Row = Record<string, number>;

interface Place {
	readonly index: number;
	readonly site: number;
	readonly person: number;
}

type Column = readonly [schema: object, codeAt: (row: Row & Place, uniform: () => number) => number];

const MISSING = Number.NaN;
const YES_NO = { kind: "yes-no" };
const between = (least: number, largest: number) => ({ kind: "number", bounds: [least, largest] });
const oneOf = (...values: string[]) => ({ kind: "category", values });

/** A column can use those before it. */
const COLUMNS: Record<string, Column> = {
	age: [between(0, 100), (_, u) => Math.round(30 + 25 * (u() + u()))],
	stage: [oneOf("I", "II", "III"), (_, u) => Math.floor(3 * u())],
	treated: [YES_NO, ({ age }, u) => Number(u() < age! / 110)],
	died: [YES_NO, ({ age, site }, u) => Number(u() < age! / 150 + site / 12)],
	days: [between(0, 400), ({ stage }, u) => 10 * Math.ceil((40 - 8 * stage!) * u())],
	cause: [oneOf("none", "relapse", "death"), ({ died }, u) => died! * (1 + Math.floor(2 * u()))],
	score: [between(0, 100), ({ age, site, person }, u) => age! / 2 + 4 * site + 2 * (person % 5) + 20 * u()],
	visits: [between(0, 30), ({ stage, person }, u) => Math.floor((4 + stage! + (person % 4)) * u())],
	weight: [between(0, 4), (_, u) => 0.5 + u()],
	entry: [between(0, 400), ({ days }, u) => Math.floor(days! * 0.5 * u())],
	bmi: [between(10, 60), ({ age }, u) => (u() < 0.2 ? MISSING : 15 + age! / 10 + 10 * u())],
	smoker: [YES_NO, (_, u) => (u() < 0.15 ? MISSING : Number(u() < 0.4))],
	noise: [between(0, 1), (_, u) => u()],

	// Each of the rest provokes a warning or a refusal.
	cost: [between(0, 1000), (_, u) => Math.floor(10 / (0.01 + u()))],
	rawDays: [between(0, 300), (_, u) => Math.floor(360 * u()) - 30],
	lateEntry: [between(0, 400), (_, u) => Math.floor(100 * u())],
	oneDay: [between(0, 400), ({ died }) => (died ? 100 : 200)],
	rare: [oneOf("a", "b", "c"), ({ index }) => (index % 150 === 7 ? 2 : index % 2)],
	scarce: [oneOf("a", "b", "c"), ({ index }) => (index % 13 === 0 ? 2 : index % 2)],
	unused: [oneOf("a", "b", "c"), ({ index }) => 1 + (index % 2)],
	single: [oneOf("a", "b"), () => 0],
	months: [between(0, 1200), ({ age }) => 12 * age!],
	isDead: [YES_NO, ({ died }) => died!],
	never: [YES_NO, () => 0],
	fixed: [between(0, 10), () => 5],
	tiny: [between(0, 1e15), (_, u) => 1e-200 * (1 + u())],
	huge: [between(0, 1e15), ({ index }, u) => (index % 2) * 1e15 * u()],
	dose: [between(0, 2), ({ index }) => (index % 5) / 2],
	fewGaps: [between(0, 1), ({ index }, u) => (index % 150 === 3 ? MISSING : u())],
	notAtLast: [between(0, 1), ({ site }, u) => (site === 2 ? MISSING : u())],
	onlyAtFirst: [between(0, 1), ({ site }, u) => (site === 0 ? u() : MISSING)],
	clamped: [between(0, 1), (_, u) => 1.3 * u()],
	loose: [between(0, 100_000), (_, u) => 50 + 20 * u()],
	region: [oneOf("north", "south"), ({ site, index }) => (site === 0 ? 0 : index % 2)],
	siteSize: [between(0, 10), ({ site }) => site],
	diedAtFirst: [YES_NO, ({ site, died }) => (site === 2 ? 0 : died!)],
	selected: [YES_NO, ({ age }, u) => Number(age! + 16 * u() > 63)],
	skewedGaps: [
		between(0, 10_000),
		({ age }, u) => (u() < (age! - 40) / 50 ? MISSING : (age! - 29) ** 2 * u() * u()),
	],
	quickDays: [between(0, 400), ({ noise }, u) => Math.ceil((1 + u()) * 200 * noise! * noise! * noise!)],
	noiseGaps: [between(0, 1), ({ noise }, u) => (u() < 0.5 ? MISSING : noise!)],
	nearNoise: [
		between(0, 2),
		({ noise, noiseGaps }, u) => (Number.isNaN(noiseGaps) || u() < 0.15 ? noise! + u() / 100 : MISSING),
	],
	nearAge: [between(0, 101), ({ age }, u) => age! + u() / 1e9],
	isRare: [YES_NO, ({ index }) => Number(index % 150 === 7)],
	spike: [between(0, 1), ({ index }) => (index % 150 === 7 ? 0.5 : 0)],
	heavy: [between(0, 1e6), ({ index }) => (index % 100 === 7 ? 1e6 : 1)],
	rareAtLast: [YES_NO, ({ index, site }) => Number(site === 2 ? index % 50 === 0 : index % 3 === 0)],
	deadAtLast: [YES_NO, ({ site, died }, u) => (site === 2 ? died! : Number(u() < 0.5))],
	daysOrZero: [between(0, 400), ({ days }) => days! - 10],
	instants: [between(0, 1e15), (_, u) => 1e-9 * u()],
	lastRegion: [oneOf("a", "b", "c"), ({ index, site }) => index % (site === 2 ? 3 : 2)],
	parity: [between(0, 1), ({ index }) => (index % 10 < 5 ? 0.25 : 0.75)],
	wardScore: [between(0, 10), ({ person }) => person % 5],
	wardDied: [YES_NO, ({ person }) => Number(person % 5 < 2)],
	pairs: [oneOf("a", "b"), ({ index }) => Number(index % 14 === 0)],
	sparse: [YES_NO, ({ index }) => Number(index % 14 === 0 ? index % 28 === 0 : index % 14 === 1)],
	order: [between(0, 2000), ({ index }) => index],
	outlier: [between(-1e6, 100), ({ index, age }) => (index % 50 === 0 ? -1e6 : age!)],
	signedDays: [between(-50, 400), ({ rawDays }) => rawDays!],
	seldom: [YES_NO, ({ index }) => Number(index % 25 === 0)],
	extreme: [
		YES_NO,
		({ index, age }, u) => Number(index % 150 === 0 || (age! + 4 * u() > 50 && index % 151 !== 1)),
	],
};

/** The columns that identify clusters. */
const CLUSTERS: Record<string, (place: Place) => number> = {
	ward: ({ site, person }) => 100 * site + (person % 5),
	room: ({ site, person }) => 100 * site + (person % 12),
	bed: ({ index }) => index,
	floor: ({ site, index }) => 100 * site + (index % 150 < 3 ? 99 : index % 12),
};

export function describeTable({ rowsPerPerson }: Layout): object {
	const columns = Object.fromEntries(Object.entries(COLUMNS).map(([name, [schema]]) => [name, schema]));
	return {
		name: "patients",
		...(rowsPerPerson !== undefined && { person: "person" }),
		clusters: Object.keys(CLUSTERS),
		label: { kind: "none" },
		features: { scale: "unit", columns },
	};
}

/** Returns the rows of each organization. */
export function generateRows({ sites, rowsPerPerson = 1 }: Layout): Row[][] {
	const streams = Object.entries(COLUMNS).map(([name, [, codeAt]], seed) => ({
		name,
		codeAt,
		uniform: seedUniform(seed),
	}));
	let index = 0;
	return sites.map((length, site) =>
		Array.from({ length }, () => {
			const row: Row & Place = { index, site, person: Math.floor(index++ / rowsPerPerson) };
			for (const { name, codeAt, uniform } of streams) row[name] = codeAt(row, uniform);
			for (const [name, codeAt] of Object.entries(CLUSTERS)) row[name] = codeAt(row);
			return row;
		}),
	);
}

/** Returns a reproducible source of numbers between 0 and 1. */
export function seedUniform(seed: number): () => number {
	const [fill, word] = [seededWordsForTests(seed), new Uint32Array(1)];
	return () => {
		fill(word);
		return (word[0]! + 0.5) / 2 ** 32;
	};
}
