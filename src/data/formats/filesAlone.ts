/**
 * Finds the files of a folder that take a format from the other files. The folder is not refused, because daily files
 * often cannot show the order of their dates.
 */
import type { SourceFiles } from "../columns.ts";
import { shortList } from "../shortList.ts";
import type { Question } from "./formatAnswers.ts";
import { type Convention, chooseFormat, pooledObjections, type Witness } from "./formatChoice.ts";

/** A file with ambiguous cells in one column, and the format that the column has in that file alone, or -1. */
export type FileAlone = readonly [file: number, format: number];

export class FilesAlone {
	readonly found: ReadonlyMap<Question, FileAlone[]>;
	readonly #files: SourceFiles | undefined;
	readonly #pointConvention: Convention;
	/** The counts of each open question at the end of the last file. */
	readonly #counts = new Map<Question, number[]>();
	#file = 0;
	#rows = 0;

	constructor(questions: readonly Question[], files: SourceFiles | undefined, pointConvention: Convention) {
		this.found = new Map(questions.map((question) => [question, []]));
		this.#files = files;
		this.#pointConvention = pointConvention;
	}

	/** Takes note of a chunk that the questions' evidence has counted. */
	add(rows: number): void {
		this.#rows += rows;
		if (this.#rows !== this.#files?.records[this.#file]) return;

		for (const key of ["decimal", "dateFormat"] as const) {
			const open = [...this.found.keys()].filter((one) => one.key === key && one.stated < 0);
			const witnesses = open.map((question) => this.#takeWitness(question));
			const pooled = pooledObjections(witnesses);
			for (const [i, witness] of witnesses.entries()) {
				if (!witness.isAmbiguous) continue;
				const choice = chooseFormat(witness, pooled, key === "decimal" ? this.#pointConvention : "firm");
				const isShown = choice.kind === "chosen" && choice.basis !== "other columns";
				this.found.get(open[i]!)!.push([this.#file, isShown ? choice.format : -1]);
			}
		}
		[this.#file, this.#rows] = [this.#file + 1, 0];
	}

	/** Adds the findings of the next files, by question. */
	merge(found: readonly (readonly FileAlone[])[], files: number): void {
		for (const [i, own] of [...this.found.values()].entries())
			own.push(...found[i]!.map(([file, format]) => [this.#file + file, format] as const));
		this.#file += files;
	}

	/** Names the files whose cells do not show the column's format. Returns undefined if there are none. */
	lacking(question: Question, format: number): string | undefined {
		const files = this.found.get(question)!.filter(([, own]) => own !== format);
		if (files.length === 0) return undefined;
		return shortList(files.map(([file]) => this.#files!.nameOf(file)));
	}

	/** Returns the evidence since the last call. */
	#takeWitness(question: Question): Witness & { readonly isAmbiguous: boolean } {
		const { evidence } = question;
		const counts = [evidence.ambiguous, evidence.open, ...evidence.against].map(({ count }) => count);
		const before = this.#counts.get(question);
		this.#counts.set(question, counts);

		const [ambiguous = 0, open = 0, ...against] = counts.map((count, i) => count - (before?.[i] ?? 0));
		return {
			isAmbiguous: ambiguous > 0,
			evidence: {
				against: against.map((count) => ({ count })),
				open: { count: open },
				hasConventional: ambiguous > open,
				differ: (one, other) => one !== other,
			},
		};
	}
}
