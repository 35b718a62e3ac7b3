/**
 * What the job schemas cannot say: which texts name columns, members or formulas, and which numbers suit the tables.
 * Entries match the end of a key's dotted path, which has no list indices. `*` stands for a name that the user chooses.
 */
import type { Dice } from "./dice.ts";
import { COLUMNS, type Column, LABELS, type Table } from "./tables.ts";

export type Mapping = Record<string, unknown>;

/** Where a value is drawn. */
export interface Place {
	readonly dice: Dice;
	readonly table: Table;
	readonly peers: readonly string[];
	readonly job: Mapping;
	/** The mapping that gets the value, and all keys that it may have. */
	readonly parent: Mapping;
	readonly siblings: readonly string[];
	/** For a list, the length to aim for. */
	readonly length: number;
}

/** Stands for a trained model, until a runner has trained one. */
export const MODEL = { job: "a1".repeat(32), hash: "b2".repeat(32) };
export const COUNTRIES = ["de", "fr"];

/** Never generated: the node fills in the schema and `partOf`, `keep` changes no round, and the others need an open schema, an imported or stored model, or an attached trainer. */
export const LEFT_OUT =
	/^(data\.description|aggregation\.cohortSize|partOf|recipient|predictions|followedBy|takesFile|model\.(start|bundle|code|base|layout|buffers|flower|loop|arguments|errorReports)|training\.(metrics|learningRateFactors|keep|patience|serverStep))$/;
/** Always drawn, because their defaults take too long or are often refused. */
export const ALWAYS =
	/^(analyses\.(score|outcome|coefficients|horizons|order)|training\.rounds|model\.trees|program\.steps|data\.(from|maximumRecords|at\.\*\.where))$|derive\.(\*\.)?bounds$/;
/** Set more often than other optional keys. */
export const OFTEN = /^data\.(where|derive)$/;

const DERIVED: Readonly<Record<string, Column>> = {
	"days / 30.4": { name: "", kind: "number", bounds: [0, 240] },
	"ln(cost)": { name: "", kind: "number", bounds: [0, 14] },
	"days / (age - age)": { name: "", kind: "number", bounds: [0, 1] },
	"exp(age)": { name: "", kind: "number", bounds: [-1e38, 1e38] },
	"change / 1000000": { name: "", kind: "number", bounds: [-1e-6, 1e-6] },
	"age > 65": { name: "", kind: "yes-no" },
	"age < 0": { name: "", kind: "yes-no" },
	"if(died, 'dead', 'alive')": { name: "", kind: "category", values: ["dead", "alive"] },
};

/** From nearly everyone to nobody. */
const COHORTS = [
	"age >= 18",
	"arm != 'high'",
	"died or days > 1000",
	"change > 0",
	"not died",
	"age > 117",
	"age < 0",
];

function columnsOf({ table, job }: Place, ...kinds: Column["kind"][]): Column[] {
	const { derive = {} } = (job.data ?? {}) as {
		derive?: Record<string, { expression: string; name?: string }>;
	};
	const derived = Object.entries(derive).map(([key, { expression, name = key }]) => ({
		...DERIVED[expression]!,
		name,
	}));
	const all = [...COLUMNS, LABELS[table.label], ...derived];
	return all.filter(({ kind }) => kinds.length === 0 || kinds.includes(kind));
}

function columnNames(place: Place, ...kinds: Column["kind"][]): string[] {
	return columnsOf(place, ...kinds).map(({ name }) => name);
}

const column =
	(...kinds: Column["kind"][]) =>
	(place: Place) =>
		place.dice.pick(columnNames(place, ...kinds));

const oneOf =
	(...values: unknown[]) =>
	({ dice }: Place) =>
		structuredClone(dice.pick(values));

function chosenColumn(place: Place): Column | undefined {
	return columnsOf(place).find(({ name }) => name === place.parent.column);
}

function boundsOf(chosen: Column | undefined): [number, number] | undefined {
	return chosen?.kind === "number" ? chosen.bounds : undefined;
}

function drawBounds(place: Place): [number, number] {
	const [least, most] = boundsOf(chosenColumn(place)) ?? [0, 1];
	if (place.dice.chance(0.8)) return [least, most];
	return place.dice.pick([
		[least, (least + most) / 2],
		[most, 2 * most],
		[-1e15, 1e15],
		[0, 1e-12],
		[-1e308, 1e308],
	]);
}

function levelsOf(place: Place): string[] {
	const chosen = chosenColumn(place);
	return chosen?.kind === "category" ? chosen.values : ["no", "yes"];
}

function spaced([least, most]: readonly [number, number], length: number): number[] {
	const step = (most - least) / Math.max(1, length - 1);
	return Array.from({ length }, (_, at) => Number((least + at * step).toPrecision(6)));
}

function drawCellFormula(place: Place): string {
	const { dice, parent } = place;
	const group = dice.pick(["arm", "smoker", "I(age > 50)", "site()", "1"]);
	const strata = parent.kind === "two_by_two" ? dice.pick(["", " + strata(ward)", " + strata(site())"]) : "";
	return `${column("yes-no")(place)} ~ ${group}${strata}`;
}

function drawFormula(place: Place): string {
	const { dice, parent } = place;
	if (parent.kind === "event_rates" || parent.kind === "two_by_two") return drawCellFormula(place);
	const isBinary = parent.kind === "propensity" || parent.family === "binomial";
	const hasLevels = parent.kind === "ordinal" || parent.kind === "multinomial";
	const outcome = hasLevels ? "arm" : column(isBinary ? "yes-no" : "number")(place);
	const takesEither = parent.kind === "meta_analysis" || parent.kind === "validation";
	const isSurvival = parent.kind === "cox" || parent.kind === "aft" || (takesEither && dice.chance(0.4));
	const start = dice.chance(0.15) ? "age, " : "";
	const response = isSurvival ? `Surv(${start}${outcome}, ${column("yes-no")(place)})` : outcome;

	const special = [
		...["age:arm", "arm * smoker", "log(cost)", "I(age^2)", "site", "0", "1", "strata(ward)"],
		...["ns(age, 3)", "site()", "strata(site())", "(1 | site)", "(1 | person)"],
	];
	const names = columnNames(place).filter((name) => !response.includes(name));
	const terms = [...dice.some(names, 0.2), ...special.filter(() => dice.chance(0.06))];
	return `${response} ~ ${terms.join(" + ")}`;
}

function drawSubgroups({ dice, parent }: Place): unknown {
	const effect = /~ (\w+)(?: |$)/.exec(String(parent.formula))?.[1];
	return effect && { effect, by: dice.pick([["smoker"], ["arm", "I(age > 50)"]]) };
}

function drawWeights({ dice, job }: Place): unknown {
	const propensity = (job.analyses as Mapping[] | undefined)?.find(({ kind }) => kind === "propensity");
	return propensity?.name ?? dice.pick(["age", "cost", "change"]);
}

/** Returns those of a Table 1's columns that have these kinds, or else any that has. */
function selectSummarized(place: Place, ...kinds: Column["kind"][]): string[] {
	const names = columnNames(place, ...kinds);
	const own = names.filter((name) => (place.parent.columns as string[] | undefined)?.includes(name));
	return own.length > 0 ? own : names.slice(0, 1);
}

const SURVIVAL = "Surv(days, died)";

/** The terms of a formula, with the names of their coefficients. */
const TERMS: Readonly<Record<string, readonly string[]>> = {
	age: ["age"],
	arm: ["armlow", "armhigh"],
	smoker: ["smoker"],
	"log(cost)": ["log(cost)"],
	"I(age^2)": ["I(age^2)"],
};

function drawOutcome(place: Place): string | undefined {
	if (place.parent.score === undefined) return undefined;
	return place.dice.pick([column("yes-no")(place), column("number")(place), SURVIVAL]);
}

function drawCoefficients({ dice, parent }: Place): Mapping | undefined {
	if (parent.score !== undefined) return undefined;
	const [family, response] = dice.pick([
		["linear", "change"],
		["logistic", "died"],
		["cox", SURVIVAL],
	]);
	const drawWeight = () => dice.pick([0.001, 0.01, 0.01, -0.02, 0.3, 0, 50, -1e300]);
	const terms = dice.some(Object.keys(TERMS), 0.3);
	const baseline = dice.chance(0.7) && { baselineSurvival: { 365: 0.95, 1825: 0.7 }, center: drawWeight() };
	return {
		family,
		formula: `${response} ~ ${terms.join(" + ")}`,
		terms: Object.fromEntries(terms.flatMap((term) => TERMS[term]!).map((name) => [name, drawWeight()])),
		...(family === "cox" ? baseline : { intercept: drawWeight() }),
	};
}

function drawHorizons({ dice, parent }: Place): number[] | undefined {
	const isSurvival = parent.outcome === SURVIVAL || (parent.coefficients as Mapping)?.family === "cox";
	return isSurvival ? dice.pick([undefined, [365], [1825], [1e6]]) : undefined;
}

/** The first entry that matches draws the value. For a path that ends in `*`, it draws the name. */
export const VOCABULARY: readonly (readonly [RegExp, (place: Place) => unknown])[] = [
	[/^name$/, oneOf("generated", "trial-2.b")],
	[/^description$/, oneOf("A generated job.", 'Größe <b> & "試験"')],
	[/^waitFor$/, ({ dice, peers }) => dice.pick(["all", "quorum", peers.slice(0, 1)])],
	[/^expires$/, oneOf("14d", "2999-12-31")],
	[/^data\.set$/, oneOf("table")],
	[/^(analyses\.|data\.(at\.\*\.)?)where$/, oneOf(...COHORTS)],
	[/derive\.(\*|name)$/, ({ dice }) => `derived${dice.integer(1, 9999)}`],
	[/\.expression$/, oneOf(...Object.keys(DERIVED))],
	[/derive\.(\*\.)?bounds$/, ({ parent }) => boundsOf(DERIVED[String(parent.expression)])],
	[/derive\.(\*\.)?missing$/, oneOf(0, true, "no")],
	[/^data\.label$/, column()],
	[/^data\.time$/, column("number")],
	[/^data\.event$/, column("yes-no")],
	[/^(data\.(at\.\*\.)?features|analyses\.columns)$/, (place) => place.dice.some(columnNames(place))],
	[/^data\.classes$/, ({ table }) => LABELS[table.label === "classes" ? "classes" : "binary"].values],

	// Several protocols are for two parties, and only planning says so.
	[
		/^data\.from$/,
		({ dice, peers }) => dice.pick([undefined, peers.slice(0, 2), peers.slice(0, 2), dice.some(peers, 0.8)]),
	],
	[/^(results\.to|evaluation\.sites)$/, ({ dice, peers }) => dice.some(peers, 0.8)],
	[/^(data\.(at\.\*|publishedBy)|results\.value\.of)$/, ({ dice, peers }) => dice.pick(peers)],
	[/^selection\.characteristic$/, oneOf("country")],
	[/^selection\.(weights|strata)\.\*$/, oneOf(...COUNTRIES)],
	[/^(model|evaluation\.against)\.job$/, oneOf(MODEL.job)],
	[/^(model|evaluation\.against)\.hash$/, oneOf(MODEL.hash)],

	[
		/^query\.columns$/,
		(place) => [
			{ column: column("number")(place), grid: "magnitudes" },
			{ column: column("category", "yes-no")(place), grid: "buckets" },
		],
	],
	[
		/\.column$/,
		(place) => {
			const isCategorical = place.siblings.includes("equals") || place.siblings.includes("categories");
			return isCategorical ? column("category", "yes-no")(place) : column("number")(place);
		},
	],
	[/\.(bounds|between)$/, drawBounds],
	[/\.equals$/, (place) => place.dice.pick(levelsOf(place))],
	[/\.categories$/, (place) => levelsOf(place).slice(0, place.length + 1)],
	[/^model\.bins\.edges$/, ({ length }) => ({ age: spaced([1, 119], length) })],
	[/\.edges$/, (place) => spaced(boundsOf(chosenColumn(place)) ?? [0, 1], place.length)],
	[/\.fractions$/, ({ length }) => spaced([0.001, 0.999], length)],
	[/\.time$/, column("number")],
	[/^program\.until$/, oneOf(1, 12, 30)],
	[/\.(step|horizon)$/, oneOf(0.1, 1, 7, 30.4, 365, 1e6)],

	[/^analyses\.skewed$/, (place) => selectSummarized(place, "number")],
	[/^analyses\.fisher$/, (place) => selectSummarized(place, "category", "yes-no")],
	[/^analyses\.name$/, ({ dice }) => `analysis${dice.integer(1, 9999)}`],
	[/^analyses\.formula$/, drawFormula],
	[/^analyses\.weights$/, drawWeights],
	[/^analyses\.offset$/, oneOf("log(days)", "change", "cost")],
	[/^analyses\.personTime$/, oneOf("days", "days / 365.25", "change")],
	[/^analyses\.reference$/, oneOf({ arm: "low" }, { smoker: true }, { ward: "<5" })],
	[/^analyses\.order$/, oneOf(["control", "low", "high"], ["high", "control", "low"])],
	[/^analyses\.event$/, column("yes-no")],
	[/^analyses\.score$/, (place) => (place.dice.chance(0.5) ? column("number", "yes-no")(place) : undefined)],
	[/^analyses\.outcome$/, drawOutcome],
	[/^analyses\.coefficients$/, drawCoefficients],
	[/^analyses\.horizons$/, drawHorizons],
	[/^analyses\.thresholds$/, ({ length }) => spaced([0.05, 0.9], length)],
	[/^analyses\.standardize$/, oneOf("arm", "smoker", [{}, { age: 60 }], [{ arm: "low", smoker: true }])],
	[/^analyses\.subgroups$/, drawSubgroups],
	[/^analyses\.competing$/, oneOf(["no"], [2])],
	[/^analyses\.splitTerms$/, oneOf(["age"], ["arm", "smoker"])],
	[/^analyses\.strata$/, oneOf("smoker", ["site()"], ["arm", "smoker"])],
	[/^analyses\.censored$/, oneOf("no", "yes")],
	[/^analyses\.by$/, (place) => (place.dice.chance(0.2) ? "site()" : column("category", "yes-no")(place))],
	[/^analyses\.impute\.auxiliary$/, (place) => [column()(place)]],
	[/^analyses\.onePerPerson\.(first|last)$/, column("number")],
	[
		/^labels$/,
		oneOf({ age: 'Größe <b> & "試験"' }, { arm: { label: "=1+1", levels: { low: "\u202eLow" } } }),
	],
	[/^levels$/, oneOf({ age: [18, 40.5, 65] })],

	[/^model\.pairs$/, oneOf(0, 2, 64, [["age", "arm"]])],
	// The columns are encoded as 20 inputs.
	[
		/^model\.inputShape$/,
		({ dice, parent }) => {
			if (parent.kind === "layers") return dice.pick([[20], [4, 5], [4, 5, 1]]);
			return parent.kind === "recurrent" ? [4, 5] : [4, 5, 1];
		},
	],
	[/rootRecords\.features$/, () => spaced([-1, 1], 20)],
	[/rootRecords\.label$/, ({ table }) => (table.label === "number" ? 50 : "ill")],

	[/^keys\.fields\.name$/, oneOf("first", "second")],
	[/^keys\.fields\.missing$/, oneOf(["unknown"], [0])],
	[/^keys\.separator$/, oneOf("x", "|")],
	[/^keys\.passes$/, oneOf("auto", [["first"]], [["first", "second"], ["second"]])],
	// Even planning a circuit over 100,000 records takes too long for a test.
	[/\.recordsPerSite$/, oneOf(30, 100, 200)],
	// Shorter ones would expire on a busy machine, and longer ones would delay the end of a job that fails.
	[/TimeoutMs$/, oneOf(4000, 5000)],
];

/** Usual values of numeric keys, where small ones would be refused or useless. A stretched key ignores them. */
export const USUAL: readonly (readonly [RegExp, (place: Place) => unknown])[] = [
	[/privacy\.epsilon$/, oneOf(0.01, 0.1, 1, 1, 3, 8, 8)],
	[/privacy\.delta$/, oneOf(1e-6, 1e-6, 1e-9)],
	[/\.attackers$/, oneOf(1)],
	[/^data\.records$/, ({ dice, table }) => dice.pick([10, Math.min(table.units, 60)])],
	[/(maximumRecords(PerSite)?|maximumKeysQueried|testRecordsPerSite)$/, oneOf(500, 2000)],
	[/(\.batch|Batch)$/, oneOf(8, 32, 500)],
];
