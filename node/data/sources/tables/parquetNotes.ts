/** Reads what Arrow or pandas adds to a Parquet file about its columns. */
import { z } from "zod";

export interface ColumnNotes {
	/** Empty for a column without a time zone. */
	readonly zone: string;
	/** For durations: `s`, `ms`, `us` or `ns`. */
	readonly durationUnit?: string | undefined;
}

/** In the order of Arrow's `TimeUnit`. */
const ARROW_UNITS = ["s", "ms", "us", "ns"];
const PANDAS_DURATION = /^(?:timedelta64|duration)\[(\w+)\]/;

const pandasSchema = z.object({
	columns: z.array(
		z.object({
			field_name: z.unknown(),
			numpy_type: z.unknown().optional(),
			metadata: z.object({ timezone: z.string().nullish() }).nullish(),
		}),
	),
});

let arrow: Promise<typeof import("@uwdata/flechette")> | undefined;

/** Returns the notes by column name. Unparsable metadata yields none. */
export async function notesIn(metadata: ReadonlyMap<string, string>): Promise<Map<unknown, ColumnNotes>> {
	const [schema, pandas] = [metadata.get("ARROW:schema"), metadata.get("pandas")];
	const ofArrow = schema === undefined ? undefined : await arrowNotes(schema).catch(() => undefined);
	try {
		return ofArrow ?? (pandas === undefined ? new Map() : pandasNotes(pandas));
	} catch {
		return new Map();
	}
}

function pandasNotes(json: string): Map<unknown, ColumnNotes> {
	return new Map(
		pandasSchema
			.parse(JSON.parse(json))
			.columns.map(({ field_name: name, numpy_type: type, metadata }) => [
				name,
				{ zone: metadata?.timezone ?? "", durationUnit: PANDAS_DURATION.exec(String(type))?.[1] },
			]),
	);
}

/** @param schema an Arrow IPC schema message, in base64 */
async function arrowNotes(schema: string): Promise<Map<unknown, ColumnNotes>> {
	arrow ??= import("@uwdata/flechette");
	const { tableFromIPC, Type } = await arrow;
	const { fields } = tableFromIPC(new Uint8Array(Buffer.from(schema, "base64"))).schema;
	return new Map(
		fields.map(({ name, type }) => {
			const values = type.typeId === Type.Dictionary ? type.dictionary : type;
			const durationUnit = values.typeId === Type.Duration ? ARROW_UNITS[values.unit] : undefined;
			return [name, { zone: ("timezone" in type && type.timezone) || "", durationUnit }];
		}),
	);
}
