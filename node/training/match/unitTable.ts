/** The units and quantities that the matcher knows, and how a column's name states them. */
import { buildSynonyms, splitIntoWords } from "./words.ts";

/** A value in this unit, times `factor` plus `offset`, is in the first unit of its dimension. */
export interface Unit {
	readonly name: string;
	readonly factor: number;
	readonly offset: number;
	/** How a column's name ends if it has this unit, without punctuation. */
	readonly suffixes: readonly string[];
}

export interface Quantity {
	/** All units that a column's name may state. */
	readonly units: readonly Unit[];
	/** Those that are common enough to be assumed from the values alone. */
	readonly usual: readonly Unit[];
	/** The limits of a plausible median, in the first unit. */
	readonly medians?: readonly [min: number, max: number];
	/** The same among adults, for a quantity that grows with age. */
	readonly adults?: readonly [min: number, max: number];
	/** The unit of nearly all tables, if there is one. Two tables are not assumed to share another. */
	readonly customary?: string;
}

function defineUnit(name: string, factor: number, suffixes: string, offset = 0): Unit {
	return { name, factor, offset, suffixes: suffixes.split(" ") };
}

function defineQuantity(units: readonly Unit[], usual: string, medians?: Quantity["medians"]): Quantity {
	const names = usual.split(" ");
	return { units, usual: units.filter(({ name }) => names.includes(name)), ...(medians && { medians }) };
}

/** @param molarMass in grams per mole */
function defineAnalyte(molarMass: number, usual: string, medians: Quantity["medians"]): Quantity {
	const molar = [
		defineUnit("mmol/L", molarMass / 10, "mmoll mmol mmolperl"),
		defineUnit("µmol/L", molarMass / 10_000, "umoll umol umolperl micromoll"),
	];
	return defineQuantity([...CONCENTRATIONS, ...molar], usual, medians);
}

const MASSES = [
	defineUnit("kg", 1, "kg kgs kilogram kilograms kilo kilos"),
	defineUnit("lb", 0.45359237, "lb lbs pound pounds"),
	defineUnit("g", 0.001, "g gm gram grams"),
	defineUnit("oz", 0.028349523125, "oz ounces"),
	defineUnit("mg", 1e-6, "mg milligrams"),
];
const LENGTHS = [
	defineUnit("cm", 1, "cm centimeters centimetres"),
	defineUnit("m", 100, "m meter meters metre metres"),
	defineUnit("in", 2.54, "in inch inches"),
	defineUnit("ft", 30.48, "ft feet"),
	defineUnit("mm", 0.1, "mm millimeters millimetres"),
];
const DURATIONS = [
	defineUnit("days", 1, "days day d tage"),
	defineUnit("months", 365.25 / 12, "months month mo mos mon mths monate"),
	defineUnit("years", 365.25, "years year yr yrs y jahre"),
	defineUnit("weeks", 7, "weeks week wk wks wochen"),
	defineUnit("hours", 1 / 24, "hours hrs h"),
	defineUnit("minutes", 1 / 1440, "minutes mins"),
];
const TEMPERATURES = [
	defineUnit("°C", 1, "c degc celsius"),
	defineUnit("°F", 5 / 9, "f degf fahrenheit", -160 / 9),
];
const SHARES = [
	defineUnit("fraction", 1, "fraction frac proportion"),
	defineUnit("%", 0.01, "percent pct perc"),
];
const CONCENTRATIONS = [
	defineUnit("mg/dL", 1, "mgdl mgperdl"),
	defineUnit("g/dL", 1000, "gdl gperdl"),
	defineUnit("g/L", 100, "gl gperl"),
	defineUnit("mg/L", 0.1, "mgl mgperl"),
];
const PRESSURES = [defineUnit("mmHg", 1, "mmhg"), defineUnit("kPa", 7.50062, "kpa")];

export const SHARE = defineQuantity(SHARES, "fraction %");
/** For a column whose name states a unit, but no known quantity. */
const DIMENSIONS = [
	defineQuantity(MASSES, "kg lb g"),
	defineQuantity(LENGTHS, "cm m in mm"),
	defineQuantity(DURATIONS, "days months years"),
	defineQuantity(TEMPERATURES, "°C °F"),
	defineQuantity(CONCENTRATIONS, "mg/dL mg/L"),
	defineQuantity(PRESSURES, "mmHg kPa"),
	SHARE,
];
const CHOLESTEROL = defineAnalyte(386.7, "mg/dL mmol/L", [20, 450]);

/** By the word that names them, after {@link findMainWord}. */
const QUANTITIES = new Map<string, Quantity>([
	["weight", { ...defineQuantity(MASSES, "kg lb g", [0.4, 160]), adults: [50, 110] }],
	["birthweight", defineQuantity(MASSES, "kg lb g oz", [0.4, 5])],
	["height", { ...defineQuantity(LENGTHS, "cm m in", [40, 200]), adults: [150, 190] }],
	["dose", defineQuantity(MASSES, "mg")],
	["waist", defineQuantity(LENGTHS, "cm m in", [45, 140])],
	["age", { ...defineQuantity(DURATIONS, "days months years", [0, 100 * 365.25]), customary: "years" }],
	["gestation", defineQuantity(DURATIONS, "days weeks", [140, 310])],
	["time", defineQuantity(DURATIONS, "days months years", [0, 50 * 365.25])],
	// This is body temperature only. Air temperatures differ between seasons as much as between the two scales.
	["temperature", defineQuantity(TEMPERATURES, "°C °F", [34, 41])],
	["glucose", defineAnalyte(180.16, "mg/dL mmol/L", [50, 400])],
	["cholesterol", CHOLESTEROL],
	["hdl", CHOLESTEROL],
	["ldl", CHOLESTEROL],
	["triglycerides", defineAnalyte(885.7, "mg/dL mmol/L", [40, 600])],
	// Laboratories convert with exactly 88.4.
	["creatinine", defineAnalyte(10_000 / 88.4, "mg/dL µmol/L", [0.2, 12])],
	["bilirubin", defineAnalyte(584.66, "mg/dL µmol/L", [0.2, 20])],
	["urea", defineAnalyte(60.06, "mg/dL mmol/L", [10, 200])],
	["bun", defineAnalyte(28.01, "mg/dL mmol/L", [5, 100])],
	["uric", defineAnalyte(168.11, "mg/dL µmol/L", [2, 12])],
	["calcium", defineAnalyte(40.08, "mg/dL mmol/L", [4, 13])],
	["hemoglobin", defineAnalyte(16_114, "g/dL g/L mmol/L", [7000, 19_000])],
	["albumin", defineQuantity(CONCENTRATIONS, "g/dL g/L", [1500, 5500])],
]);

/** Returns the usual word for a synonym or a customary abbreviation in a column's name. */
const findMainWord = buildSynonyms([
	"weight wt wgt bodyweight gewicht poids peso",
	"birthweight bwt",
	"height ht hgt stature groesse",
	"age alter edad",
	"sex gender geschlecht sexe sexo",
	"time futime followup duration",
	"died dead death deceased",
	"smoker smoking smokes smoke raucher",
	"temperature temp",
	"glucose glu gluc",
	"cholesterol chol",
	"triglycerides triglyceride trig tg",
	"creatinine creat crea",
	"bilirubin bili",
	"hemoglobin haemoglobin hb hgb",
	"albumin alb",
	"diagnosis dx",
	"treatment trt tx",
	"number num n",
]);

const FILLERS = new Set("patient pt body the of is has in level value serum".split(" "));
/** Phrases that a name may also write as one word. */
const PHRASES = [
	[/\bbody mass index\b/, "bmi"],
	[/\bfollow up\b|\bfu\b/, "time"],
	[/\bbirth (?:weight|wt)\b/, "birthweight"],
	[/\bgest(?:ational)? age\b/, "gestation"],
	[/\bblood pressure\b/, "bp"],
	[/\b(?:systolic|sys) bp\b|\bbp (?:systolic|sys)\b|\bsysbp\b/, "sbp"],
	[/\b(?:diastolic|dia) bp\b|\bbp (?:diastolic|dia)\b|\bdiabp\b/, "dbp"],
] as const;
/** The most words of a unit, as in `mg per dl`. */
const MAX_UNIT_WORDS = 3;
/** The units that may also come first or in the middle, as in `YearsEmployed`. There, `year` or `mg` means something else. */
const INNER_UNITS = new Set(
	`days weeks months years hours minutes wks mths yrs hrs mins kg kgs kilograms lb lbs pounds grams ounces
	centimeters centimetres meters metres inches percent pct fraction proportion`.split(/\s+/),
);

export interface ParsedName {
	/** The words that say what the column holds, without its unit. */
	readonly stem: readonly string[];
	readonly quantity?: Quantity | undefined;
	readonly unit?: Unit | undefined;
}

/** Reads what a column holds, and in which unit, from its name: `Weight (lb)` has the stem `weight`. */
export function parseName(name: string): ParsedName {
	const phrased = PHRASES.reduce(
		(text, [from, to]) => text.replace(from, to),
		splitIntoWords(name).join(" "),
	);
	const words = phrased.split(" ").filter(Boolean);
	const named = words.map((word) => QUANTITIES.get(findMainWord(word))).find(Boolean);
	const toStem = (some: readonly string[]) => {
		const distinctive = some.filter((word) => !FILLERS.has(word));
		return [...new Set((distinctive.length > 0 ? distinctive : some).map(findMainWord))];
	};

	for (let count = Math.min(MAX_UNIT_WORDS, words.length); count > 0; count--) {
		const suffix = words.slice(-count).join("");
		// A rate, such as `hours_per_week`, converts with the unit before `per`.
		if (words.at(-count - 1) === "per") continue;
		// Alone, a letter or `in` is as often something else, such as the mother or the father.
		const isClear = suffix.length > 1 && suffix !== "in";
		const quantities = [...(named ? [named] : []), ...(isClear ? DIMENSIONS : [])];
		const quantity = quantities.find((one) => findUnit(one, suffix));
		if (quantity === undefined) continue;
		const unit = findUnit(quantity, suffix);
		if (count < words.length) return { stem: toStem(words.slice(0, -count)), quantity, unit };
		// A column `days` holds a duration, whereas `day` and `year` are parts of a date.
		if (quantity.units === DURATIONS && suffix.endsWith("s")) return { stem: ["time"], quantity, unit };
	}

	for (const [place, word] of words.entries()) {
		// After a number, as in `30_days_mortality`, the unit belongs to that number.
		if (words.length === 1 || !INNER_UNITS.has(word) || /^\d/.test(words[place - 1] ?? "")) continue;
		const quantity = [...(named ? [named] : []), ...DIMENSIONS].find((one) => findUnit(one, word))!;
		return { stem: toStem(words.toSpliced(place, 1)), quantity, unit: findUnit(quantity, word) };
	}
	return { stem: toStem(words), quantity: named };
}

/** @param text a unit as a name or a schema writes it */
export function findUnit({ units }: Quantity, text: string): Unit | undefined {
	const suffix = splitIntoWords(text).join("");
	return units.find(({ suffixes }) => suffixes.includes(suffix));
}
