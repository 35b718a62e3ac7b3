/** `data.draft`, which runs on a worker thread. As on the command line, bounds and categories are never inferred. */
import { overriding } from "#src/data/formats/statedFormats.ts";
import type { JsonObject } from "../../api/common.ts";
import type { DraftRequest, SchemaDraft } from "../../api/data/schemaDraft.ts";
import { createLikelyError } from "../../data/describing/personChoice.ts";
import { likelyLabel, openIn, type SchemaChoice } from "../../data/describing/proposal.ts";
import { namesPerson } from "../../data/describing/repeatedIds.ts";
import { badDeclaration } from "../declarations.ts";
import { chooseAsDeclared, findLikelyPerson, inspectFile, renderDraft } from "./draftSchema.ts";

type DraftedColumn = SchemaDraft["columns"][number];

/** @throws AlthingError `data.*`, `usage.*`, `train.no_column`, `train.bad_declaration` */
export async function draftFile(request: DraftRequest): Promise<SchemaDraft> {
	const warnings: string[] = [];
	const keep = (text: string) => void warnings.push(text);
	const messages = { warn: keep, note: keep };
	// The command's flag takes lists, in which a name with a comma is quoted.
	const copyCategories = request.copyCategories?.map((name) => `"${name.replaceAll('"', '""')}"`);
	const file = await inspectFile(
		request.path,
		overriding({}, request),
		{ ...request, copyCategories },
		messages,
	);

	// A client needs the columns to ask which is the person, so an open choice stops `data.add` and not the draft.
	const named = file.personCandidates.filter(namesPerson);
	const person = request.person ?? (named.length === 1 ? named[0] : undefined);
	const likelyPerson = findLikelyPerson(file);
	if (person === undefined && likelyPerson !== undefined) keep(createLikelyError(likelyPerson).message);
	const declared = chooseAsDeclared(file, person);
	const isLenient = request.unreadableAsMissing === true;
	const units = new Map(Object.entries(request.units ?? {}));
	const numbers = declared.columns.filter(({ name, kind }) => kind === "number" && name !== request.label);
	const [stray] = new Set(units.keys()).difference(new Set(numbers.map(({ name }) => name)));
	if (stray !== undefined) throw badDeclaration(stray, "only a numeric feature can have a unit");
	const columns = declared.columns.map((one) => ({
		...one,
		isLenient,
		unit: units.get(one.name) ?? one.unit,
	}));
	const choice = { ...declared, columns };
	const { text, schema } = await renderDraft(file, choice, messages);
	return {
		name: file.name,
		columns: listColumns(choice, schema),
		likelyLabel: likelyLabel(file.looks)?.name,
		likelyPerson,
		text,
		schema: openIn(schema).length === 0 ? (schema as JsonObject) : undefined,
		warnings,
	};
}

function listColumns(
	{ label, columns }: SchemaChoice,
	schema: Record<string, unknown>,
): SchemaDraft["columns"] {
	const features = new Map(Object.entries((schema.features as { columns: object }).columns));
	return columns.map(({ name, kind, unit, values }): DraftedColumn => {
		const isLabel = name === label.column;
		const isOpen = openIn(isLabel ? schema.label : features.get(name)).length > 0;
		const listed = { name, unit, values: values?.slice(), isOpen };
		if (isLabel) return { ...listed, kind: label.kind === "number" ? "number" : "category" };
		return { ...listed, kind: features.has(name) ? (kind as DraftedColumn["kind"]) : "ignored" };
	});
}
