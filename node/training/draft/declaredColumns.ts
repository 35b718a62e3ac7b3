/** What the flags of `althing data describe` declare about columns, and what the draft then says of each. */
import { AlthingError } from "#crypto/error.ts";
import { MIDDLE } from "#src/data/features/middles.ts";
import { normalText } from "#src/data/features/text.ts";
import { namesCodes } from "#src/data/identifierNames.ts";
import { type ColumnLook, valuesIn } from "../../data/describing/columnLook.ts";
import { missingCodesBeside } from "../../data/describing/distinctValues.ts";
import type { FileLook } from "../../data/describing/fileLook.ts";
import { type ColumnChoice, draftedUnit } from "../../data/describing/proposal.ts";
import { rowsOf } from "../../data/files/separator.ts";
import { badDeclaration, declarationsOf, noColumn, parseBounds } from "../declarations.ts";

export interface DeclaringFlags {
	readonly label?: string | undefined;
	readonly person?: string | false | undefined;
	/** As for `althing train`. */
	readonly bounds?: readonly string[] | undefined;
	readonly categories?: readonly string[] | undefined;
	readonly ignore?: readonly string[] | undefined;
	/** `0,1000000`: the bounds of every number that has no others. */
	readonly defaultBounds?: string | undefined;
	/** Lists of the columns whose values the operator declares public, so that they are copied from the file. */
	readonly copyCategories?: readonly string[] | undefined;
}

/** A rarer category is more likely to point to a person, and too rare for a private model to learn. */
export const MIN_COPIED_ROWS = 10;

/** Returns the distinct names in comma-separated lists. A name with a comma is quoted as in CSV. */
export function splitColumnNames(lists: readonly string[]): string[] {
	return [...new Set(lists.flatMap((list) => rowsOf(list, ",", true).flat().map(normalText)))];
}

/** Returns the names in `--copy-categories`. */
export function copiedColumns({ copyCategories = [] }: DeclaringFlags): string[] {
	return splitColumnNames(copyCategories);
}

/**
 * Returns the columns that the flags settle, by name.
 * @param label the label's column, which keeps its rare classes
 * @throws AlthingError `train.no_column`, `train.bad_declaration`, `usage.invalid`
 */
export function declaredColumns(
	flags: DeclaringFlags,
	looks: readonly ColumnLook[],
	cells: FileLook["cells"],
	label: string | undefined,
): Map<string, ColumnChoice> {
	const header = looks.map(({ name }) => name);
	const { bounds, categories, ignore, person } = flags;
	const given = declarationsOf({ bounds, categories, ignore, person, label }, header);
	const copied = copiedColumns(flags);
	for (const name of copied) {
		if (!header.includes(name)) throw noColumn(name, header);
		if (given.has(name)) throw badDeclaration(name, "it is declared twice");
		if (name === person) throw badDeclaration(name, "it identifies persons, so it cannot be a feature");
	}
	const loose = defaultBoundsOf(flags);

	const choiceOf = (look: ColumnLook): Partial<ColumnChoice> | undefined => {
		const isLabel = look.name === label;
		const declared = given.get(look.name);
		if (declared !== undefined)
			return declared.kind === "ignored" ? { kind: "names" } : (declared as Partial<ColumnChoice>);
		if (copied.includes(look.name))
			return { kind: "category", values: copiedValues(look, cells.get(look.name)!, isLabel) };
		const isNumber = isLabel ? look.isMeasured : draftedColumn(look).kind === "number";
		return isNumber && loose !== undefined ? { kind: "number", bounds: loose } : undefined;
	};
	return new Map(
		looks.flatMap((look) => {
			const choice = choiceOf(look);
			return choice === undefined ? [] : [[look.name, draftedColumn(look, choice)] as const];
		}),
	);
}

/** Every column accepts empty cells, because another member's file may have some where this one has none. */
export function draftedColumn(look: ColumnLook, declared: Partial<ColumnChoice> = {}): ColumnChoice {
	const isCode = look.kind === "number" && namesCodes(look.name);
	const { kind = isCode ? "category" : look.kind } = declared;
	const missing = kind === "yes-no" ? "no" : MIDDLE;
	return { ...look, unit: draftedUnit(look), missing, ...declared, kind };
}

export function defaultBoundsOf({ defaultBounds }: DeclaringFlags): ColumnChoice["bounds"] {
	if (defaultBounds === undefined) return undefined;
	try {
		return (parseBounds("any", defaultBounds, true) as Pick<ColumnChoice, "bounds">).bounds;
	} catch (cause) {
		const message = "--default-bounds takes two increasing numbers, such as 0,1000000.";
		throw new AlthingError("usage.invalid", message, {}, { cause });
	}
}

function copiedValues(look: ColumnLook, cells: ReadonlyMap<string, number>, isLabel: boolean): string[] {
	if (look.kind === "names" || (isLabel && look.isMeasured))
		throw badDeclaration(look.name, "it has too many different values for categories");

	const values = valuesIn(cells, isLabel ? 1 : MIN_COPIED_ROWS);
	if (values.length < (isLabel ? 2 : 1)) {
		const lack = isLabel ? "fewer than two classes" : `no value in ${MIN_COPIED_ROWS} or more rows`;
		throw badDeclaration(look.name, `the file has ${lack}. List them with --categories`);
	}
	// A label has no `missingValues`, so an unlisted NA would be read as its class Na.
	return isLabel ? [...values, ...missingCodesBeside(values).filter((code) => cells.has(code))] : values;
}
