/** The tables of docs/reference/planted-mistakes.md. */
import { LISTS } from "../mistakes/mistakes.ts";
import { type Mistake, OUTCOMES } from "../mistakes/outcomes.ts";
import { code, type Parts, table } from "./format.ts";

function mistakeTable(mistakes: readonly Mistake[], earlier: readonly string[] = []): string {
	return table(
		["Mistake", "File", ...earlier, "Now"],
		mistakes.map(({ name, standIn, file, atFirst = "", outcome }) => [
			standIn === undefined ? name : `${name}. *${standIn}*`,
			code(file.split("/").slice(-2).join("/")),
			...earlier.map(() => atFirst),
			OUTCOMES[outcome].text,
		]),
	);
}

export const MISTAKE_TABLES: Parts = {
	first: () => mistakeTable(LISTS.first, ["Before"]),
	blind: () => mistakeTable(LISTS.blind, ["At first"]),
	further: () => mistakeTable(LISTS.further),
};
