/** Asks a person what a data description needs to know, column by column. */
import type { ColumnLook } from "../../data/describing/fileLook.ts";
import {
	type ColumnChoice,
	type DescriptionChoice,
	likelyLabel,
	unitIn,
} from "../../data/describing/proposal.ts";

/** Shows a question and resolves with the answer, an empty one for Enter. */
export type Ask = (question: string) => Promise<string>;

const KINDS = ["number", "category", "yes-no", "date", "ignore"] as const;

/** What is left open stays to be filled in the file. @param label that was chosen already */
export async function askDescription(
	name: string,
	looks: readonly ColumnLook[],
	ask: Ask,
	label?: string,
): Promise<DescriptionChoice> {
	await ask(
		"What you answer becomes public with the description: everybody in the federation reads it, and models carry it.\nAnswer from what is publicly known of each quantity, never by looking at the records. Enter leaves a question open. [Enter] ",
	);
	const told = await labelOf(looks, ask, label);
	const columns: ColumnChoice[] = [];
	for (const look of looks) if (look.name !== told.column) columns.push(await columnOf(look, ask));
	return { name, label: told, columns };
}

async function labelOf(
	looks: readonly ColumnLook[],
	ask: Ask,
	chosen: string | undefined,
): Promise<DescriptionChoice["label"]> {
	const likely = chosen ?? likelyLabel(looks)?.name ?? "";
	const column =
		chosen ??
		(await until(ask, `What are models to tell: which column is the label? [${likely}] `, (answer) =>
			looks.some((look) => look.name === (answer || likely)) ? answer || likely : undefined,
		));
	const look = looks.find((one) => one.name === column);
	if (look?.isMeasured) {
		const bounds = await boundsOf(ask, `${column}: least and largest value that counts`);
		return { kind: "number", column, bounds };
	}
	const classes = await textsOf(ask, `${column}: all classes, as files write them, separated by commas: `);
	return {
		kind: "class",
		column,
		classes: classes !== undefined && classes.length < 2 ? undefined : classes,
	};
}

async function columnOf({ name, kind, hasGaps, words }: ColumnLook, ask: Ask): Promise<ColumnChoice> {
	const likely = kind === "names" ? "ignore" : kind;
	const chosen = await until(ask, `\n${name}: ${KINDS.join(", ")}? [${likely}] `, (answer) =>
		KINDS.find((one) => one === (answer || likely)),
	);
	if (chosen === "ignore") return { name, kind: "names", hasGaps };
	const column = { name, kind: chosen, hasGaps };
	if (chosen === "category")
		return { ...column, values: await textsOf(ask, "  public list of categories, separated by commas: ") };
	if (chosen === "number") {
		const known = unitIn(name);
		const unit = (await ask(`  unit? [${known ?? "none"}] `)).trim() || known;
		const bounds = await boundsOf(ask, "  least and largest value that counts");
		return { ...column, unit, bounds, missing: await missingOf(ask, hasGaps, Number, Number.isFinite) };
	}
	if (chosen === "date") {
		const bounds = await until(
			ask,
			"  first and last date that count (1920-01-01 2030-12-31): ",
			(answer) => {
				const dates = answer.split(/[\s,]+/).filter((part) => part !== "");
				const [first = "", last = ""] = dates;
				if (dates.length === 0) return [];
				return isDate(first) && isDate(last) && first < last ? [first, last] : undefined;
			},
		);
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

/** Nothing is asked where no cell is empty: another site's may be, and its operator is told. */
async function missingOf<Value extends string | number>(
	ask: Ask,
	hasGaps: boolean,
	read: (text: string) => Value,
	isValid: (value: Value) => boolean,
	what = "a usual value",
): Promise<Value | null> {
	if (!hasGaps) return null;
	return await until(
		ask,
		`  some cells are empty: ${what} that stands for them; Enter refuses such records: `,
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

/** Asks until the answer means something. */
async function until<Value>(
	ask: Ask,
	question: string,
	read: (answer: string) => Value | undefined,
): Promise<Value> {
	for (let asked = question; ; asked = `  that cannot be used. ${question.trim()} `) {
		const value = read((await ask(asked)).trim());
		if (value !== undefined) return value;
	}
}

function isDate(text: string): boolean {
	return /^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));
}
