/** Parses the addresses of remote sources: Postgres tables, Parquet files over HTTPS or S3, and folders on S3. */
import { AlthingError } from "#crypto/error.ts";
import type { PostgresTable } from "./postgres/postgresConnection.ts";
import type { RemoteFile } from "./remoteSource.ts";
import { bucketAndKey, isOnS3 } from "./s3/endpoint.ts";

/** Options that accompany an address. */
export interface AddressOptions {
	/** The Postgres table or view. Its schema defaults to `public`. */
	readonly table?: string | undefined;
	/** File with the credentials: optional only for a single file on S3. */
	readonly credentials?: string | undefined;
}

const SCHEME = /^([a-z][a-z0-9]*):\/\//;
const POSTGRES_PORT = 5432;

export function isAddress(text: string): boolean {
	return SCHEME.test(text);
}

/** @throws AlthingError `data.bad_address` */
export function parseAddress(
	text: string,
	options: AddressOptions,
): ({ readonly kind: "postgres" } & PostgresTable) | ({ readonly kind: "remote" } & RemoteFile) {
	const scheme = SCHEME.exec(text)?.[1];
	switch (scheme) {
		case "postgres":
		case "postgresql":
			return { kind: "postgres", ...postgresTable(urlOf(text), options) };
		case "https":
		case "s3":
			return { kind: "remote", ...remoteFile(urlOf(text), scheme, options) };
		default:
			throw refuse(`the scheme must be postgres://, https:// or s3://, not ${scheme ?? "this"}://`);
	}
}

/** Whether an address names a folder on S3, and not one Parquet file. */
export function isS3Folder(text: string): boolean {
	return isOnS3(text) && !/\.parquet$/i.test(text);
}

/** @throws AlthingError `data.bad_address` */
export function parseS3Folder(
	path: string,
	{ table, credentials }: AddressOptions,
): { readonly path: string; readonly credentialsFile: string } {
	urlOf(path);
	const { bucket, key } = bucketAndKey(path);
	if (!/^[a-z\d][\w.-]{1,254}$/i.test(bucket) || /\*|(?:^|\/)\.\.?(?:\/|$)/.test(key) || !key.isWellFormed())
		throw refuse("a folder has the form s3://BUCKET/PREFIX/, without a port, *, /./ or /../");
	if (/\.[ct]sv(?:\.gz)?$/i.test(key))
		throw refuse("CSV files on S3 are read as a folder. Name the folder, and end it with a slash");
	if (table !== undefined) throw refuse("--table applies only to Postgres");
	if (credentials === undefined) throw refuse("a folder on S3 requires --credentials FILE");
	return { path, credentialsFile: credentials };
}

function urlOf(text: string): URL {
	if (!URL.canParse(text)) throw refuse("it is not a valid address");
	const url = new URL(text);
	// Addresses are stored, displayed and logged.
	if (url.username !== "" || url.password !== "")
		throw refuse("it must not contain a user or password; put them in a file and pass it with --credentials");
	if (url.search !== "" || url.hash !== "") throw refuse("it must end with its path, without ? or #");
	return url;
}

function postgresTable(url: URL, { table, credentials }: AddressOptions): PostgresTable {
	const database = decodeURIComponent(url.pathname.slice(1));
	if (url.hostname === "" || database === "" || database.includes("/"))
		throw refuse("it requires a host and a database, as in postgres://HOST[:PORT]/DATABASE");
	if (table === undefined || credentials === undefined)
		throw refuse("a Postgres source requires --table [SCHEMA.]TABLE and --credentials FILE");
	const parts = table.split(".");
	const [name = "", schema = "public"] = parts.toReversed();
	if (parts.length > 2 || name === "" || schema === "")
		throw refuse("--table must have the form [SCHEMA.]TABLE");
	const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
	const port = url.port === "" ? POSTGRES_PORT : Number(url.port);
	return { host, port, database, schema, table: name, credentialsFile: credentials };
}

function remoteFile(url: URL, scheme: "https" | "s3", { table, credentials }: AddressOptions): RemoteFile {
	if (table !== undefined) throw refuse("--table applies only to Postgres");
	if (credentials !== undefined && scheme !== "s3")
		throw refuse("--credentials applies only to Postgres and S3");
	// Wildcards would let the bucket's owner choose the files that are read.
	if (!/\.parquet$/i.test(url.pathname) || /[*?[\]{}]/.test(decodeURIComponent(url.pathname)))
		throw refuse("it must name one Parquet file, ending in .parquet. Remote folders must be on S3");
	return { url: url.href, ...(credentials === undefined ? {} : { credentialsFile: credentials }) };
}

function refuse(why: string): AlthingError {
	return new AlthingError("data.bad_address", `The dataset's address is not valid: ${why}.`);
}
