/** Describes wire schemas in the notation of docs/reference/protocol/messages.md. */
import { z } from "zod";
import { carriedSchemas } from "#protocols/aggregation/wire/statements.ts";
import { peerId } from "#protocols/wire.ts";
import { capitalized } from "#src/jobs/results/presentation.ts";
import { code } from "../format.ts";

type Schema = z.core.$ZodType;
type MapRow = [kind: string, fields: string];

/** Names for structures whose first use suggests a misleading one, by the start of their last form's fields. */
const NAMES = {
	"iteration asks": "ConsensusMessage",
	"by statement": "SignedStatement",
	"slot value votes": "OnePhaseCertificate",
	"voter signature": "OnePhaseVote",
	votes: "OnePhaseProof",
	"id approvals": "PendingRequest",
	"charter approvals": "CharterProposal",
	"federationId charterHash": "JobProposal",
	"jobId round": "RoundResult",
	"content proof": "CertifiedResult",
	"kind body decision": "SumMessage",
	"proposer rosterRoot": "FullProposal",
	"dealings sliceHashes": "FastProposal",
	"kind author sidPre proposalHash": "ProposalHeader",
};

/** Collects the maps that messages contain, so that each is described once, under a name. */
export class WireTypes {
	readonly #structures = new Map<string, MapRow[]>();

	/** A structure with several forms has a row for each. */
	get structureRows(): string[][] {
		return [...this.#structures]
			.sort(([a], [b]) => (a < b ? -1 : 1))
			.flatMap(([name, rows]) => rows.map((row) => [name, ...row]));
	}

	/**
	 * @param scope prefixes the name of a structure if another has taken it
	 * @throws Error for a schema that the notation cannot express
	 */
	describeMap(map: z.ZodObject, scope: string): MapRow {
		if (!(map.def.catchall instanceof z.ZodNever))
			throw new Error(`The map of ${Object.keys(map.shape)} allows unknown fields. Make it strict (ENC-2).`);

		const kind = kindOf(map);
		const fields = Object.entries(map.shape)
			.filter(([name]) => name !== "kind" || kind === undefined)
			.map(([name, field]) => {
				const mark = isOptional(field) ? "?" : "";
				return `${code(name)}${mark} ${this.#describe(field, name, scope)}`;
			});
		return [kind === undefined ? "" : code(kind), fields.join("; ") + checkedMark(map)];
	}

	#describe(schema: Schema, field: string, scope: string): string {
		const describe = (inner: Schema) => this.#describe(inner, field, scope);
		const carried = carriedSchemas.get(schema);

		if (carried !== undefined) return `CBOR of ${describe(carried)}`;
		if (isOptional(schema)) return describe(schema.unwrap());
		if (schema instanceof z.ZodNullable) return `${describe(schema.unwrap())} or null`;
		if (schema instanceof z.ZodTuple) return `(${schema.def.items.map(describe).join(", ")})`;
		if (schema instanceof z.ZodObject) return this.#define([schema], kindOf(schema) ?? field, scope);
		if (schema instanceof z.ZodDiscriminatedUnion)
			return this.#define(schema.options as z.ZodObject[], field, scope);
		if (schema instanceof z.ZodUnion) return schema.options.map(describe).join(" or ");
		if (schema instanceof z.ZodRecord)
			return `map from ${describe(schema.keyType)} to ${describe(schema.valueType)}${checkedMark(schema)}`;
		if (!(schema instanceof z.ZodArray)) return describeScalar(schema);

		const { minItems = 0, maxItems } = jsonOf(schema);
		const item = this.#describe(schema.element, field.replace(/ies$/, "y").replace(/s$/, ""), scope);
		return `list${range(minItems, maxItems)}${checkedMark(schema)} of ${item}`;
	}

	/** Returns the structure's name, which comes from its first use. */
	#define(forms: z.ZodObject[], hint: string, scope: string): string {
		const rows = forms.map((form) => this.describeMap(form, scope));
		for (const [name, known] of this.#structures) if (String(known) === String(rows)) return name;

		const fields = Object.keys(forms.at(-1)?.shape ?? {}).join(" ");
		const wanted =
			Object.entries(NAMES).find(([start]) => fields.startsWith(start))?.[1] ?? capitalized(hint);
		const scoped = capitalized(scope) + wanted;
		let name = this.#structures.has(wanted) ? scoped : wanted;
		for (let count = 2; this.#structures.has(name); count++) name = `${scoped}${count}`;
		this.#structures.set(name, rows);
		return name;
	}
}

function isOptional(schema: Schema): schema is z.ZodOptional | z.ZodDefault | z.ZodPrefault {
	return [z.ZodOptional, z.ZodDefault, z.ZodPrefault].some((wrapper) => schema instanceof wrapper);
}

function kindOf({ shape: { kind } }: z.ZodObject): string | undefined {
	return kind instanceof z.ZodLiteral ? String(kind.value) : undefined;
}

function jsonOf(schema: Schema) {
	return z.toJSONSchema(schema, { io: "input", unrepresentable: "any" });
}

function checkedMark({ _zod }: Schema): string {
	return _zod.def.checks?.some((check) => check._zod.def.check === "custom") ? ", checked" : "";
}

function range(least: number | undefined, most: number | undefined): string {
	const upper = most === Number.MAX_SAFE_INTEGER ? undefined : most;
	if (least === undefined && upper === undefined) return "";
	return least === upper ? `(${least})` : `(${least ?? ""}..${upper ?? ""})`;
}

function describeScalar(schema: Schema): string {
	if (schema === peerId) return "peer id";
	// The length of a byte string appears only in its error text.
	const bytes = /^must be (at most )?(\d+) bytes$/.exec(String(schema._zod.def.error?.({} as never)));
	if (bytes !== null) return `bytes(${bytes[1] ? "0.." : ""}${bytes[2]})`;

	const json = jsonOf(schema);
	const values = json.enum ?? (json.const === undefined ? undefined : [json.const]);
	if (values !== undefined) return values.map((value) => code(String(value))).join(" or ");

	switch (json.type) {
		case "boolean":
			return "boolean";
		case "integer":
		case "number": {
			const above = json.exclusiveMinimum === undefined ? "" : ` above ${json.exclusiveMinimum}`;
			const below = json.exclusiveMaximum === undefined ? "" : ` below ${json.exclusiveMaximum}`;
			return json.type + range(json.minimum, json.maximum) + above + below + checkedMark(schema);
		}
		case "string": {
			const length = range(json.minLength, json.maxLength);
			if (json.format === "date-time") return `ISO 8601 text${length}`;
			return `text${length}${json.pattern ? ` like ${code(json.pattern)}` : ""}${checkedMark(schema)}`;
		}
		default:
			throw new Error(`The message tables cannot describe a schema of type ${schema._zod.def.type}. Add it.`);
	}
}
