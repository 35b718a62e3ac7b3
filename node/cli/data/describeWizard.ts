/** Prompts for a dataset's schema, column by column. */

import type { ColumnLook } from "../../data/describing/columnLook.ts";
import {
	type ColumnChoice,
	draftedUnit,
	labelChoice,
	type SchemaChoice,
} from "../../data/describing/proposal.ts";
import { draftedColumn } from "../../training/draft/declaredColumns.ts";
import { type Ask, until } from "../common/prompt.ts";

const KINDS = ["number", "category", "yes-no", "date", "ignore"] as const;

/**
 * Prompts for each column. Skipped answers remain as placeholders in the file.
 * @param chosen the label and person columns, if they are already chosen
 * @param declaredFor returns the columns that flags have settled, which are not asked about
 */
export async function askSchema(
	name: string,
	looks: readonly ColumnLook[],
	ask: Ask,
	chosen: Pick<SchemaChoice, "person"> &
		Readonly<Partial<Record<"label" | "likelyPerson", string | undefined>>> = {},
	declaredFor: (label: string | undefined) => ReadonlyMap<string, ColumnChoice> = () => new Map(),
): Promise<SchemaChoice> {
	await ask(
		"Your answers become public: every member of the federation can read the schema, and models include it.\nAnswer from public knowledge, never by looking at the records. Bounds may be loose. Press Enter to skip a question. [Enter] ",
	);
	const person =
		chosen.person ??
		(await personOf(
			looks.filter((look) => look.name !== chosen.label),
			ask,
			chosen.likelyPerson,
		));
	const others = looks.filter((look) => look.name !== person);
	const column = chosen.label ?? (await labelColumnOf(others, ask));
	const declared = declaredFor(column);
	const told = others.find((look) => look.name === column);
	const stated = told && declared.get(told.name);
	const label = stated ? labelChoice(stated) : told ? await labelOf(told, ask) : ({ kind: "none" } as const);
	// Studies and queries skip an empty cell, so only a model needs a well-chosen replacement.
	const asked = async (look: ColumnLook) => {
		if (told !== undefined) return columnOf(look, ask);
		const { missing: _, ...answers } = await columnOf({ ...look, hasGaps: false }, ask);
		return draftedColumn(look, answers);
	};
	const columns: ColumnChoice[] = [];
	for (const look of others) if (look !== told) columns.push(declared.get(look.name) ?? (await asked(look)));
	return { name, label, person, columns };
}

const NO_PERSON = "none";

async function personOf(
	looks: readonly ColumnLook[],
	ask: Ask,
	likely = NO_PERSON,
): Promise<SchemaChoice["person"]> {
	const question = `If a person can have several rows, which column identifies the person? Otherwise, type ${NO_PERSON}. [${likely}] `;
	const { column } = await until<{ column: SchemaChoice["person"] }>(ask, question, (answer) => {
		const typed = answer || likely;
		// Accepting the default declines nothing, and registration may still find a repeated id in later rows.
		if (typed === NO_PERSON) return { column: likely === NO_PERSON ? undefined : false };
		return looks.some((look) => look.name === typed) ? { column: typed } : undefined;
	});
	return column;
}

async function labelColumnOf(looks: readonly ColumnLook[], ask: Ask): Promise<string | undefined> {
	const question = "Which column will models predict? For studies and queries, press Enter. [none] ";
	const { column } = await until(ask, question, (answer) => {
		if (looks.some((look) => look.name === answer)) return { column: answer };
		return ["", "none"].includes(answer) ? { column: undefined } : undefined;
	});
	return column;
}

async function labelOf(
	{ name: column, isMeasured, isDuration }: ColumnLook,
	ask: Ask,
): Promise<SchemaChoice["label"]> {
	if (isMeasured) {
		const bounds = await boundsOf(ask, `${column}: minimum and maximum${isDuration ? " in days" : ""}`);
		return { kind: "number", column, bounds };
	}
	const classes = await textsOf(ask, `${column}: all classes as written in the files, separated by commas: `);
	return {
		kind: "class",
		column,
		classes: classes !== undefined && classes.length < 2 ? undefined : classes,
	};
}

async function columnOf(look: ColumnLook, ask: Ask): Promise<ColumnChoice> {
	const { name, kind, hasGaps, words, cycles, codes } = look;
	const likely = kind === "names" ? "ignore" : kind;
	const chosen = await until(ask, `\n${name}: ${KINDS.join(", ")}? [${likely}] `, (answer) =>
		KINDS.find((one) => one === (answer || likely)),
	);
	if (chosen === "ignore") return { name, kind: "names", hasGaps };
	const column = { name, kind: chosen, hasGaps, ...(cycles && { cycles }), ...(codes && { codes }) };
	if (chosen === "category")
		return { ...column, values: await textsOf(ask, "  public list of categories, separated by commas: ") };
	if (chosen === "number") {
		const known = draftedUnit(look);
		const unit = (await ask(`  unit? [${known ?? "none"}] `)).trim() || known;
		const bounds = await boundsOf(ask, "  minimum and maximum");
		return { ...column, unit, bounds, missing: await missingOf(ask, hasGaps, Number, Number.isFinite) };
	}
	if (chosen === "date") {
		const bounds = await until(ask, "  earliest and latest date (1920-01-01 2030-12-31): ", (answer) => {
			const dates = answer.split(/[\s,]+/).filter((part) => part !== "");
			const [first = "", last = ""] = dates;
			if (dates.length === 0) return [];
			return isDate(first) && isDate(last) && first < last ? [first, last] : undefined;
		});
		return {
			...column,
			bounds: bounds.length === 0 ? undefined : (bounds as [string, string]),
			missing: await missingOf(ask, hasGaps, String, isDate),
		};
	}
	return {
		...column,
		words,
		missing: await missingOf(ask, hasGaps, String, (text) => text === "yes" || text === "no", "yes or no"),
	};
}

async function boundsOf(ask: Ask, question: string): Promise<readonly [number, number] | undefined> {
	const bounds = await until(ask, `${question} (0 110): `, (answer) => {
		const numbers = answer
			.split(/[\s;]+/)
			.filter((part) => part !== "")
			.map(Number);
		if (numbers.length === 0) return [];
		return numbers.length === 2 && numbers.every(Number.isFinite) && numbers[0]! < numbers[1]!
			? numbers
			: undefined;
	});
	return bounds.length === 0 ? undefined : (bounds as [number, number]);
}

/**
 * Prompts for a fill value only if this file has empty cells. Another organization's node reports its own
 * gaps to its operator.
 */
async function missingOf<Value extends string | number>(
	ask: Ask,
	hasGaps: boolean,
	read: (text: string) => Value,
	isValid: (value: Value) => boolean,
	what = "a typical value",
): Promise<Value | null> {
	if (!hasGaps) return null;
	return await until(
		ask,
		`  some cells are empty. Type ${what} to fill them with, or press Enter to reject such records: `,
		(answer) => {
			if (answer === "") return null;
			const value = read(answer);
			return isValid(value) ? value : undefined;
		},
	);
}

async function textsOf(ask: Ask, question: string): Promise<readonly string[] | undefined> {
	const texts = (await ask(question)).split(",").map((text) => text.trim());
	const given = [...new Set(texts.filter((text) => text !== ""))];
	return given.length === 0 ? undefined : given;
}

function isDate(text: string): boolean {
	return /^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));
}
