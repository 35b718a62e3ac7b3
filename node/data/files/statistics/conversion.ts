/** What converter.ts asks of conversionWorker.ts, and how that process reports a failure. */
import type { StatisticsFormat } from "../fileKind.ts";

export const PROGRAMS = { sav: "SPSS", dta: "Stata", sas7bdat: "SAS", xport: "SAS" } as const;

export interface Conversion {
	/** `text` prints the table as CSV, and the others print JSON. */
	readonly task: "variables" | "survey" | "text" | "exceeds";
	readonly path: string;
	readonly format: StatisticsFormat;
	readonly catalog?: string | undefined;
	readonly encoding?: string | null | undefined;
	readonly labelled?: readonly number[];
	/** By column, the codes that get another text, and that text. */
	readonly respelled?: readonly (readonly [number, readonly (readonly [string, string])[]])[] | undefined;
	/** The size that `exceeds` compares with. */
	readonly limitBytes?: number;
}

export const EXIT_CODES = {
	cannotOpen: 70,
	damaged: 71,
	otherEncoding: 72,
	severalTables: 73,
	badCatalog: 74,
	tooLarge: 75,
} as const;

export class ConversionFault extends Error {
	readonly kind: keyof typeof EXIT_CODES;

	constructor(kind: keyof typeof EXIT_CODES) {
		super(kind);
		this.kind = kind;
	}
}
