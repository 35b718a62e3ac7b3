/** Writes the sections of the job reference as Markdown. */
import { slug } from "../../markdown.ts";
import { code, paragraphs, table } from "../format.ts";
import { KEY_COLUMNS, type KeyRow, keyCells, keyTable } from "../keys.ts";
import type { Form } from "./forms.ts";
import { type Entry, hasSeveralMeanings } from "./sections.ts";
import type { Home, PlacedSection } from "./sharing.ts";

type TitleOf = (form: Form) => string;

const headingOf = (key: string) => (key === "" ? "Top level" : code(key));

function linkTo(home: Home, sectionKey: string): string {
	return `${home === "entry page" ? "../job-keys.md" : home.page}#${slug(headingOf(sectionKey))}`;
}

/** Returns the choices of a section that have a row, or undefined if all do. */
function choicesWith({ conditions }: KeyRow, { choices }: PlacedSection): readonly string[] | undefined {
	return conditions.find(({ key }) => key === choices[0]?.key)?.values;
}

/** Lists the values of the key that selects the others, each with the keys that it takes. */
function choiceTable(section: PlacedSection): string {
	const { choices, entries } = section;
	if (choices.length === 0) return "";

	const keysOf = (choice: KeyRow) =>
		entries.flatMap(({ key, rows }) => {
			const row = rows.find(
				(one) => one.key === key && (choicesWith(one, section)?.includes(choice.values) ?? true),
			);
			const name = code(key.split(".").at(-1)!);
			return row === undefined ? [] : [row.fallback === "required" ? `**${name}**` : name];
		});
	const isDescribed = choices.some(({ description }) => description !== "");
	return table(
		[code(choices[0]!.key), ...(isDescribed ? ["Description"] : []), "Keys (required in bold)"],
		choices.map((choice) => [
			choice.fallback.startsWith("`") ? `${choice.values} (default)` : choice.values,
			...(isDescribed ? [choice.description] : []),
			keysOf(choice)
				.toSorted((a, b) => Number(b.startsWith("**")) - Number(a.startsWith("**")))
				.join(", "),
		]),
	);
}

/** The table of choices says which of them have a key, so a row names them only if the key has several meanings. */
function entryTable(entries: readonly Entry[], section: PlacedSection): string {
	const cells = entries.flatMap((entry) =>
		entry.rows.map((row) => {
			const isAmbiguous = hasSeveralMeanings(entry);
			const conditions = row.conditions.filter(({ key }) => isAmbiguous || key !== section.choices[0]?.key);
			return keyCells({ ...row, conditions });
		}),
	);
	return cells.length === 0 ? "" : table(KEY_COLUMNS, cells);
}

/** Names the keys of a section that other pages state. */
function linksToOthers(form: Form, section: PlacedSection, titleOf: TitleOf): string[] {
	const elsewhere = section.entries.filter(({ home }) => home !== form);
	return [...Map.groupBy(elsewhere, ({ home }) => home)].map(([home, entries]) => {
		const isRequired = ({ rows }: Entry) => section.choices.length === 0 && rows[0]!.fallback === "required";
		const keys = entries.map((entry) => `${code(entry.key)}${isRequired(entry) ? " (required)" : ""}`);
		const link = linkTo(home, section.key);
		const place = home === "entry page" ? `[Shared keys](${link})` : `As in [${titleOf(home)}](${link})`;
		return `${place}: ${keys.join(", ")}.`;
	});
}

function introduction({ head }: PlacedSection): string {
	if (head === undefined) return "";
	const need = head.fallback === "required" ? "Required" : "Optional";
	const shape = head.values.startsWith("list") ? " list" : "";
	const ifs = head.conditions.map(({ key, values }) => `, if ${code(key)} is ${values.join(", ")}`);
	return `${need}${shape}${ifs.join("")}. ${head.description}`.trimEnd();
}

export function sectionText(form: Form, section: PlacedSection, titleOf: TitleOf): string {
	const { key, home, entries } = section;
	const heading = `## ${headingOf(key)}`;
	if (home !== form)
		return `${heading}\n\n${introduction(section)} The keys are those of [${titleOf(home)}](${linkTo(home, key)}).`;

	const own = entries.filter((entry) => entry.home === form);
	return paragraphs([
		heading,
		introduction(section),
		choiceTable(section),
		entryTable(own, section),
		...linksToOthers(form, section, titleOf),
	]);
}

/** Returns the sections of the entry page, which is one folder above the pages that the rows were written for. */
export function sharedSections(shared: ReadonlyMap<string, readonly Entry[]>): string {
	const sections = [...shared].flatMap(([key, entries]) => [
		`### ${headingOf(key)}`,
		keyTable(entries.flatMap(({ rows }) => rows)),
	]);
	return paragraphs(sections).replaceAll("](../", "](");
}
