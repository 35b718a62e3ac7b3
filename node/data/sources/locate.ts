/** Resolves the path or address given by the operator to a dataset location. */
import { AlthingError } from "#crypto/error.ts";
import { type AddressOptions, isAddress, isS3Folder, parseAddress, parseS3Folder } from "./address.ts";
import type { StreamedLocation, UnreadFile } from "./location.ts";

export interface NamedPlace extends AddressOptions {
	/** Absolute path, or an address. */
	readonly path: string;
	/** The declared decimal mark. */
	readonly decimal?: "point" | "comma" | undefined;
	readonly sheet?: string | undefined;
}

const DECIMALS = { point: ".", comma: "," } as const;

/** @throws AlthingError `data.bad_address` */
export function locate(place: NamedPlace): StreamedLocation | UnreadFile {
	const { path, table, credentials, decimal, sheet } = place;
	const unread: UnreadFile = { kind: "file", path, sheet, ...(decimal && { decimal: DECIMALS[decimal] }) };
	if (isS3Folder(path)) return { ...unread, ...parseS3Folder(path, place) };
	if (isAddress(path)) return parseAddress(path, place);
	if ((table ?? credentials) !== undefined)
		throw new AlthingError(
			"data.bad_address",
			`${path} is a file. --table and --credentials apply only to an address such as postgres://HOST/DATABASE.`,
		);
	return unread;
}
