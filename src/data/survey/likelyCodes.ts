/** Finds the numbers of nines, such as -99 and 999, that lie so far from a column's others that they may mean "missing". */
import { formatOption } from "../../shell.ts";

const NINES = new Set(
	Array.from({ length: 14 }, (_, digits) => [1 - 10 ** (digits + 1), 10 ** (digits + 2) - 1]).flat(),
);
/** A positive code is more than this many times any other value. */
const MIN_RATIO = 5;

export function isNines(value: number): boolean {
	return NINES.has(value);
}

export interface CodeSearchPart {
	readonly least: number;
	readonly largest: number;
	readonly nines: readonly (readonly [value: number, cells: number])[];
}

export class CodeSearch {
	/** The range of the values that are not nines. A value within it need not be added. */
	least = Number.POSITIVE_INFINITY;
	largest = Number.NEGATIVE_INFINITY;
	readonly #nines = new Map<number, number>();

	add(value: number, cells = 1): void {
		if (value >= this.least && value <= this.largest) return;
		if (NINES.has(value)) this.#nines.set(value, cells + (this.#nines.get(value) ?? 0));
		else this.#widen(value, value);
	}

	part(): CodeSearchPart {
		return { least: this.least, largest: this.largest, nines: [...this.#nines] };
	}

	merge({ least, largest, nines }: CodeSearchPart): void {
		this.#widen(least, largest);
		for (const [value, cells] of nines) this.add(value, cells);
	}

	/** The codes that several cells have, as `--missing-values` takes them. */
	get codes(): string | undefined {
		const { least, largest } = this;
		const isApart = (code: number) => (code < 0 ? least >= 0 : MIN_RATIO * Math.max(largest, -least) < code);
		const codes = [...this.#nines].flatMap(([code, cells]) => (cells > 1 && isApart(code) ? code : []));
		return least < largest && codes.length > 0 ? codes.sort((a, b) => a - b).join() : undefined;
	}

	#widen(least: number, largest: number): void {
		this.least = Math.min(this.least, least);
		this.largest = Math.max(this.largest, largest);
	}
}

/** @param remedy what to pass in place of the codes */
export function codeNotice(
	name: string,
	codes: string,
	remedy = formatOption("--missing-values", `${name}=${codes}`),
): string {
	return `Column "${name}" has ${codes.replaceAll(",", " and ")} far from its other values. If that stands for a missing value, pass ${remedy}.`;
}
