/** Decides where each key is stated, so that techniques that share it link to one place. */
import type { Form } from "./forms.ts";
import { type Entry, hasSeveralMeanings, type Section, sectionsOf } from "./sections.ts";

/** The page that states something: a technique's, or the entry page. */
export type Home = Form | "entry page";

export interface PlacedSection extends Section {
	readonly home: Form;
	readonly entries: readonly (Entry & { readonly home: Home })[];
}

export interface Layout {
	readonly pages: ReadonlyMap<Form, readonly PlacedSection[]>;
	/** The keys on the entry page, by section. */
	readonly shared: ReadonlyMap<string, readonly Entry[]>;
}

/** A key that this many pages have in common moves to the entry page. */
const WIDELY_SHARED = 3;
/** A section with this many keys, or with choices, is linked as a whole if an earlier page has the same. */
const MANY_KEYS = 12;
/** A shorter description is repeated, because it reads faster than a link. */
const WORTH_A_LINK_CHARACTERS = 100;

/** The choices that have a key are left out, because each page lists them. They stay if they select its meaning. */
function entryText(entry: Entry, { choices }: Section): string {
	const { rows } = entry;
	if (hasSeveralMeanings(entry)) return JSON.stringify(rows);
	return JSON.stringify(
		rows.map((row) => ({ ...row, conditions: row.conditions.filter((one) => one.key !== choices[0]?.key) })),
	);
}

const sectionText = ({ choices, entries }: Section) => JSON.stringify([choices, entries]);

function isWorthALink({ rows }: Entry): boolean {
	return rows.map(({ description }) => description).join("").length >= WORTH_A_LINK_CHARACTERS;
}

export function layOut(forms: readonly Form[]): Layout {
	const sections = forms.flatMap((form) => sectionsOf(form.rows).map((section) => ({ form, section })));
	const alikeSections = Map.groupBy(sections, ({ section }) => sectionText(section));
	const homeOfSection = (form: Form, section: Section) =>
		section.key !== "" && (section.choices.length > 0 || section.entries.length >= MANY_KEYS)
			? alikeSections.get(sectionText(section))![0]!.form
			: form;

	const uses = sections
		.filter(({ form, section }) => homeOfSection(form, section) === form)
		.flatMap(({ form, section }) => section.entries.map((entry) => ({ form, section, entry })))
		.filter(({ entry }) => isWorthALink(entry));
	const alikeEntries = Map.groupBy(uses, ({ entry, section }) => entryText(entry, section));

	// A key can have several meanings. The entry page takes the most common, and none that depends on a choice.
	const homes = new Map<string, Home>();
	const shared = new Map<string, (typeof uses)[number]>();
	for (const [text, alike] of [...alikeEntries].toSorted(([, a], [, b]) => b.length - a.length)) {
		const first = alike[0]!;
		const moves =
			alike.length >= WIDELY_SHARED && first.section.choices.length === 0 && !shared.has(first.entry.key);
		if (moves) shared.set(first.entry.key, first);
		homes.set(text, moves ? "entry page" : first.form);
	}

	const pages = new Map(forms.map((form) => [form, [] as PlacedSection[]]));
	for (const { form, section } of sections) {
		const entries = section.entries.map((entry) => ({
			...entry,
			home: homes.get(entryText(entry, section)) ?? form,
		}));
		pages.get(form)!.push({ ...section, entries, home: homeOfSection(form, section) });
	}

	const inOrder = uses.filter((use) => shared.get(use.entry.key) === use);
	const bySection = [...Map.groupBy(inOrder, ({ section }) => section.key)];
	return { pages, shared: new Map(bySection.map(([key, own]) => [key, own.map(({ entry }) => entry)])) };
}
