/**
 * How a technique presents a job, as plain data. The node sends it with `job.show`, and the CLI and the dashboard render
 * it without knowing the technique. The dashboard imports this file, so it imports only types.
 */

import type { z } from "zod";
import type { Disclosure } from "../disclosure.ts";
import type * as schemas from "./presentationSchema.ts";

/** One value. Numbers are already rounded for display (digits.ts), and `null` means that there is no value. */
export type Cell = z.infer<typeof schemas.cell>;
export type LabeledValue = z.infer<typeof schemas.labeledValue>;
export type ResultTable = z.infer<typeof schemas.table>;
export type PrintedTable = z.infer<typeof schemas.printedTable>;
export type ResultSection = z.infer<typeof schemas.section>;
export type ResultView = z.infer<typeof schemas.resultView>;

export interface Presentation extends z.infer<typeof schemas.presentation> {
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
