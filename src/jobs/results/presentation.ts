/**
 * How a technique presents a job, as plain data. The node sends it with `job.show`, and the CLI and the dashboard render
 * it without knowing the technique. The dashboard imports this file, so it imports only types.
 */

import type { Interval } from "../../statistics/presentation/digits.ts";
import type { Disclosure } from "../disclosure.ts";
import type { AnswerWarning } from "./answerWarnings.ts";

/** One value. Numbers are already rounded for display (digits.ts), and `null` means that there is no value. */
export type Cell =
	| string
	| number
	| null
	/** An interval, optionally with the estimate that it belongs to. */
	| { readonly interval: Interval; readonly value?: number | undefined }
	| { readonly list: readonly unknown[] };

/** Labels, titles and column names are in lowercase. Each client capitalizes them in its own style. */
export interface LabeledValue {
	readonly label: string;
	readonly value: Cell;
}

export interface ResultTable {
	readonly title?: string | undefined;
	readonly columns: readonly string[];
	readonly rows: readonly (readonly Cell[])[];
}

/** A table as a paper prints it. Clients change neither its text, which holds users' names, nor its order. */
export interface PrintedTable {
	readonly title: string;
	readonly columns: readonly string[];
	/** The first cell of a row is its header. */
	readonly rows: readonly (readonly string[])[];
	/** The indices of the rows that belong to a row above them, such as the levels of a category. */
	readonly indented?: readonly number[] | undefined;
}

/** One part of a result that has several, such as an analysis of a study. */
export interface ResultSection {
	readonly title: string;
	readonly warnings: readonly AnswerWarning[];
	/** Sentences that go before the tables. */
	readonly summary: readonly string[];
	readonly tables: readonly PrintedTable[];
	/** Sentences that explain the tables, and why a value is missing. */
	readonly notes: readonly string[];
	/** The notes that say how the result differs from the same analysis of pooled records, for clients that print no others. */
	readonly caveats?: readonly string[] | undefined;
	/** The fields that replace the answer's in a client's own tables, which cannot mark a count as approximate. */
	readonly shown?: Readonly<Record<string, unknown>> | undefined;
	/** The terms, factors and columns of a fit, from which a client builds its own description of the model. */
	readonly design?: Readonly<Record<string, unknown>> | undefined;
}

/** A job's answer, prepared for people. Clients show its warnings first. */
export interface ResultView {
	/** A sentence that says what was computed, for pages that do not show the job's settings next to it. */
	readonly caption?: string | undefined;
	readonly warnings?: readonly AnswerWarning[] | undefined;
	readonly values?: readonly LabeledValue[] | undefined;
	readonly tables?: readonly ResultTable[] | undefined;
	/** Complete sentences that state or explain the result. */
	readonly summary?: readonly string[] | undefined;
	/** The rest of the answer. The dashboard shows it, and the CLI leaves it to `--json`. */
	readonly details?: readonly ResultTable[] | undefined;
	readonly sections?: readonly ResultSection[] | undefined;
	/** The numbers, from 1, of the sections whose fits are models. */
	readonly models?: readonly number[] | undefined;
	/**
	 * Paragraphs for the methods section of a paper (methods.ts). The last restates the disclosure statement, and the node
	 * replaces it if another statement was approved.
	 */
	readonly methods?: readonly string[] | undefined;
}

export interface Presentation {
	/** The subject of the job: a kind of model, a program or a kind of query. */
	readonly subject?: string | undefined;
	/** Qualifies the technique's name, such as the training algorithm. */
	readonly method?: string | undefined;
	/** The settings that an approver should see first. */
	readonly settings?: readonly LabeledValue[] | undefined;
	/** The cohort, derived columns, label and features, if the job chooses any. The catalog fills it in. */
	readonly derivation?: readonly { readonly label: string; readonly value: string }[] | undefined;
	/** Present once this organization has an answer. */
	readonly result?: ResultView | undefined;
	/** The parts of the result whose numbers of contributors the answer reveals. For coverage.ts. */
	readonly parts?: readonly ResultPart[] | undefined;
}

export interface ResultPart {
	/** Such as `analysis 2 (glm)`. */
	readonly title: string;
	/** The number of organizations with records in it. */
	readonly contributors: number;
}

/** The node's knowledge of a job, apart from its specification. */
export interface JobOutcome {
	/** The answer that this organization received, if any. */
	readonly answer: object | undefined;
	/** The number of organizations whose contributions are in the last round. */
	readonly contributors: number;
	/** The number of members that may be corrupt. */
	readonly corruption?: number | undefined;
	/** The job's complete disclosure statement. The catalog fills it in once there is an answer. */
	readonly disclosure?: Disclosure | undefined;
	/** Returns the name of the organization with this peer id. */
	nameOf(peer: string): string;
}

/** Clients that are short of space show only the length of longer lists. */
const MAX_LISTED = 64;

/**
 * Returns the text of a cell, or undefined for an empty one.
 * @param numberText formats a rounded number, and must keep all its digits
 */
export function cellText(cell: Cell, numberText: (value: number) => string = String): string | undefined {
	if (cell === null) return undefined;
	if (typeof cell !== "object") return typeof cell === "number" ? numberText(cell) : cell;
	if ("list" in cell) return cell.list.map(itemText).join(", ");
	const [low, high] = cell.interval;
	const interval = low === high ? numberText(low) : `${numberText(low)} to ${numberText(high)}`;
	return cell.value === undefined ? interval : `${numberText(cell.value)} (${interval})`;
}

function itemText(item: unknown): string {
	return typeof item === "object" && item !== null ? JSON.stringify(item) : String(item ?? "");
}

/** Replaces a list that is too long or too deep for a table cell with its length. */
export function abbreviated(cell: Cell): Cell {
	if (typeof cell !== "object" || cell === null || !("list" in cell)) return cell;
	const items = cell.list.flat();
	const isShort =
		items.length <= MAX_LISTED && !items.some((item) => typeof item === "object" && item !== null);
	return isShort ? cell : `${cell.list.length} entries, in the download`;
}

/** Returns `logistic regression` for `logistic_regression`. */
export function inWords(keyword: string): string {
	return keyword.replaceAll("_", " ");
}

export function capitalized(text: string): string {
	return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Lists the organizations that a job names under a key such as `results.to`, whose default is all of them. */
export function organizationsText(peers: readonly string[] | undefined, { nameOf }: JobOutcome): string {
	return peers?.map(nameOf).join(", ") ?? "all participants";
}

/** The setting `model`, such as "logistic regression, 31 parameters". */
export function modelSetting(kind: string, size?: string): LabeledValue {
	return { label: "model", value: size === undefined ? inWords(kind) : `${inWords(kind)}, ${size}` };
}
