/**
 * Parses the choices of a REDCap field, such as `1, surgery | 2, medicine`. REDCap does not escape a bar within a label,
 * and takes a choice without a comma for its own code, so some lists can be read in two ways.
 */

export interface ChoiceList {
	/** Each code, and its label with any HTML. */
	readonly pairs: readonly (readonly [code: string, label: string])[];
	/** Whether a bar could also have been read the other way, as a separator or as part of a label. */
	readonly isDoubtful: boolean;
}

/** The text between two separators. */
interface Segment {
	/** The separator before it, with its blanks. */
	readonly separator: string;
	readonly text: string;
	/** The word before its first comma. */
	readonly code: string | undefined;
}

const NUMBER = /^-?\d+(?:\.\d+)?$/;

/** Returns undefined if there are no choices, if a code repeats, or if codes cannot be told from labels. */
export function parseChoices(text: string): ChoiceList | undefined {
	const segments = splitIntoSegments(text);
	if (segments[0] === undefined) return undefined;

	const list = segments[0].code === undefined ? readOwnCodes(segments) : readCodes(segments);
	const codes = list?.pairs.map(([code]) => code) ?? [];
	return new Set(codes).size === codes.length ? list : undefined;
}

function splitIntoSegments(text: string): Segment[] {
	const parts = text.split(/([|\n])/);
	return parts.flatMap((part, index): Segment | [] => {
		if (index % 2 === 1 || part.trim() === "") return [];
		const [before, after] = [parts[index - 2]?.at(-1), part[0]].map((end) => (end === " " ? " " : ""));
		const separator = `${before}${parts[index - 1] ?? ""}${after}`;
		return { separator, text: part.trim(), code: /^\s*([^,\s]+)\s*,/.exec(part)?.[1] };
	});
}

/** Reads `Left | Right | 9, Unknown`. In `Left, upper`, the comma may end a code or belong to the label. */
function readOwnCodes(segments: readonly Segment[]): ChoiceList | undefined {
	if (segments.some(({ text, code = "" }) => text.includes(",") && !NUMBER.test(code))) return undefined;
	return { pairs: segments.map(toPair), isDoubtful: hasSpacedBars(segments) && segments.some(hasTightBar) };
}

/** Reads a list whose first choice has a code. A segment without one continues the previous label, unless it is a number. */
function readCodes(segments: readonly Segment[]): ChoiceList {
	const isSpaced = hasSpacedBars(segments);
	const hasShortCodes = segments.some(({ code }) => code !== undefined && !isWord(code));
	const pairs: [string, string][] = [];
	let isDoubtful = false;
	for (const segment of segments) {
		const { separator, text, code } = segment;
		const previous = pairs.at(-1);
		// REDCap writes its own bars with a blank on each side.
		const isOddBar = isSpaced && hasTightBar(segment);
		const isOddCode = code !== undefined && hasShortCodes && isWord(code);
		const continuesLabel = code === undefined ? isOddBar || !NUMBER.test(text) : isOddBar && isOddCode;

		if (previous !== undefined && continuesLabel) previous[1] += `${separator}${text}`;
		else pairs.push(toPair(segment));
		if (previous !== undefined) isDoubtful ||= code === undefined ? !isOddBar : isOddBar || isOddCode;
	}
	return { pairs, isDoubtful };
}

function toPair({ text, code }: Segment): [string, string] {
	return code === undefined ? [text, text] : [code, text.slice(text.indexOf(",") + 1)];
}

function hasSpacedBars(segments: readonly Segment[]): boolean {
	return segments.some(({ separator }) => separator === " | " || separator.includes("\n"));
}

function hasTightBar({ separator }: Segment): boolean {
	return separator.includes("|") && separator !== " | ";
}

/** Whether a code is neither a number nor a single letter. */
function isWord(code: string): boolean {
	return code.length > 1 && !NUMBER.test(code);
}
