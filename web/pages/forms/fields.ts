/** A form's fields, and the values that they put in the job file. Only the node validates these values. */
import { formatWords } from "../../format.ts";

/** What was entered in each field, by the field's key. */
export type Typed = Readonly<Record<string, string | readonly string[]>>;

/** Labels by value. */
export type Options = ReadonlyMap<string, string>;

export interface Question {
	/** The field's dotted key in the job file, unless it is only a part of a value. */
	readonly key: string;
	/** The dotted key of the value that the field is a part of, such as a formula. */
	readonly partOf?: string;
	readonly label: string;
	readonly hint?: string;
	/** Whether the field takes a whole row. */
	readonly isWide?: boolean;
}

export interface FormField extends Question {
	readonly options?: Options;
	/** A list if several options can be chosen. */
	readonly value: Typed[string];
}

export interface Group {
	readonly title: string;
	readonly description?: string | undefined;
	/** The place of the study's analysis that the group asks for. */
	readonly analysis?: number;
	readonly fields: FormField[];
}

const READERS = {
	text: (text: string) => text,
	number: numberOf,
	numbers: (text: string) =>
		text
			.split(/[\s,]+/)
			.filter(Boolean)
			.map(numberOf),
};

/** Anything else stays text, for the node to refuse. */
function numberOf(text: string): number | string {
	return Number.isFinite(Number(text)) ? Number(text) : text;
}

export function optionsOf(values: readonly string[], labelOf = formatWords): Options {
	return new Map(values.map((value) => [value, labelOf(value)]));
}

export class Form {
	readonly groups: Group[] = [];
	/** The job file's values by dotted key. An empty field has none. */
	readonly values = new Map<string, unknown>();
	readonly typed: Typed;

	constructor(typed: Typed) {
		this.typed = typed;
	}

	group(title: string, more?: Pick<Group, "description" | "analysis">): void {
		this.groups.push({ title, ...more, fields: [] });
	}

	/** Adds a field to type in. */
	ask(type: keyof typeof READERS, question: Question, suggested: string | number = ""): string {
		const value = String(this.typed[question.key] ?? suggested);
		this.#add({ ...question, value }, value.trim() === "" ? undefined : READERS[type](value));
		return value;
	}

	/** Adds a choice of one option. It defaults to the first, unless another available one was chosen. */
	choose(question: Question, options: Options): string {
		const values = [...options.keys()];
		const value = values.find((one) => one === this.typed[question.key]) ?? values[0] ?? "";
		this.#add({ ...question, options, value }, value || undefined);
		return value;
	}

	/** Adds a choice of several options, and returns the available ones in the order in which they were chosen. */
	pick(question: Question, options: Options, suggested: readonly string[] = []): readonly string[] {
		const value = [this.typed[question.key] ?? suggested].flat().filter((one) => options.has(one));
		this.#add({ ...question, options, value, isWide: true }, value);
		return value;
	}

	#add(field: FormField, written: unknown): void {
		this.groups.at(-1)!.fields.push(field);
		if (field.partOf === undefined && written !== undefined) this.values.set(field.key, written);
	}
}
