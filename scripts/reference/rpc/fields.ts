/** Lists the fields of the RPC's objects. What several methods share is described in one place, to which the others link. */
import { code } from "../format.ts";
import type { Field, ObjectType, ValueType } from "./types.ts";

/** An object with fewer fields is repeated instead of linked, unless it has a name or descriptions. */
const MIN_LINKED_FIELDS = 4;
/** A description with fewer characters is repeated, because a link would be no shorter. */
const MIN_LINKED_CHARACTERS = 60;

/** A part of the reference that lists a type: a method's parameters, its result, or a named type. */
export interface Section {
	readonly type: ValueType;
	/** How other sections refer to this one, such as "the result of [`job.show`](jobs.md#jobshow)". */
	readonly reference: string;
}

/** A position in a section. The path has the names of the fields that lead to it. */
interface Place {
	readonly section: Section;
	readonly path: readonly string[];
}

/** The text of a list item, and the items that belong below it. */
interface Item {
	readonly text: string;
	readonly lines: readonly string[];
}

export function findObjects(type: ValueType): ObjectType[] {
	if (type.kind === "object") return [type];
	return type.kind === "plain" ? [] : type.members.flatMap(findObjects);
}

function isSmall({ fields }: ObjectType): boolean {
	const isBare = ({ type, description }: Field) => description === "" && findObjects(type).length === 0;
	return fields.length < MIN_LINKED_FIELDS && fields.every(isBare);
}

const indent = (lines: readonly string[]) => lines.map((line) => `  ${line}`);

const enter = ({ section, path }: Place, { name }: Field): Place => ({ section, path: [...path, name] });

const isSamePlace = (a: Place, b: Place) => a.section === b.section && a.path.join() === b.path.join();

function refer({ section, path }: Place, from: Place): string {
	if (path.length === 0) return section.reference;
	return `${code(path.join("."))}${section === from.section ? "" : ` of ${section.reference}`}`;
}

export class FieldLister {
	readonly #named: ReadonlySet<ValueType>;
	/** The objects that sections list at their top level, largest first. Others can extend them. */
	readonly #bases: readonly ObjectType[];
	/** Where each object is listed. Those that are repeated have no entry. */
	readonly #objectHomes = new Map<ObjectType, Place>();
	/** For each field that is too long to repeat, the place of the object that describes it. */
	readonly #fieldHomes = new Map<Field, Place>();

	/** @param named the sections of named types, which list their objects however small these are */
	constructor(named: readonly Section[], others: readonly Section[]) {
		const sections = [...named, ...others];
		this.#named = new Set(named.map(({ type }) => type));
		this.#bases = sections
			.flatMap(({ type }) =>
				type.kind === "object" && type.fields.length >= MIN_LINKED_FIELDS ? [type] : [],
			)
			.sort((a, b) => b.fields.length - a.fields.length);

		// The search is breadth-first, so that everything is described where it is nested least deeply.
		const queue = sections.map((section): [ValueType, Place] => [section.type, { section, path: [] }]);
		for (const [type, place] of queue)
			for (const object of findObjects(type)) {
				if (this.#objectHomes.has(object) || (isSmall(object) && !this.#named.has(object))) continue;
				this.#objectHomes.set(object, place);

				for (const field of this.#split(object).own) {
					const isLong =
						field.description.length >= MIN_LINKED_CHARACTERS ||
						findObjects(field.type).some((inner) => !isSmall(inner) && !this.#named.has(inner));
					if (isLong && !this.#fieldHomes.has(field)) this.#fieldHomes.set(field, place);
					queue.push([field.type, enter(place, field)]);
				}
			}
	}

	describe(section: Section): Item {
		return this.#describeType(section.type, { section, path: [] });
	}

	/** Finds the largest other object whose fields this one has too, and returns the remaining fields. */
	#split({ fields }: ObjectType): { base: ObjectType | undefined; own: readonly Field[] } {
		const base = this.#bases.find(
			(other) => other.fields.length < fields.length && other.fields.every((field) => fields.includes(field)),
		);
		return { base, own: fields.filter((field) => !base?.fields.includes(field)) };
	}

	#describeType(type: ValueType, place: Place): Item {
		if (type.kind === "plain") return { text: type.text, lines: [] };
		if (type.kind === "object") return this.#describeObject(type, place);

		const members = type.members.map((member) => this.#describeType(member, place));
		const texts = members.map(({ text }) => text);
		const listed = members.filter(({ lines }) => lines.length > 0);
		const lines = listed.flatMap((member, index) =>
			listed.length === 1 ? member.lines : [`- Variant ${index + 1}:`, ...indent(member.lines)],
		);
		if (type.kind === "union") return { text: [...new Set(texts)].join(" or "), lines };
		if (type.kind === "tuple") return { text: `[${texts.join(", ")}]`, lines };

		const [text = ""] = texts;
		return { text: `${type.kind} of ${text.includes(" or ") ? `(${text})` : text}`, lines };
	}

	#describeObject(object: ObjectType, place: Place): Item {
		const home = this.#objectHomes.get(object) ?? place;
		if (!isSamePlace(home, place))
			return { text: `${this.#named.has(object) ? "" : "object like "}${refer(home, place)}`, lines: [] };

		const { base, own } = this.#split(object);
		const inherited =
			base === undefined ? [] : [`- All fields of ${refer(this.#objectHomes.get(base)!, place)}`];
		return { text: "object", lines: [...inherited, ...this.#listFields(own, place)] };
	}

	#describeField(field: Field, place: Place): Item {
		const home = this.#fieldHomes.get(field) ?? place;
		if (!isSamePlace(home, place)) return { text: `as in ${refer(home, place)}`, lines: [] };

		const { text, lines } = this.#describeType(field.type, enter(place, field));
		return { text: field.description === "" ? text : `${text}. ${field.description}`, lines };
	}

	/** Consecutive fields share an item if the same is said about them. */
	#listFields(fields: readonly Field[], place: Place): string[] {
		const items: (Item & { labels: string[] })[] = [];
		for (const field of fields) {
			const { text, lines } = this.#describeField(field, place);
			const label = `**${field.name}${field.isOptional ? "?" : ""}**`;
			const last = items.at(-1);
			if (last?.text === text && last.lines.join() === lines.join()) last.labels.push(label);
			else items.push({ text, lines, labels: [label] });
		}
		return items.flatMap(({ labels, text, lines }) => [`- ${labels.join(", ")}: ${text}`, ...indent(lines)]);
	}
}
