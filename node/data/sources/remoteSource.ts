/**
 * Reads a Parquet file from https:// or s3://, if the node's configuration allows it. DuckDB's httpfs extension
 * streams it. The operator installs the extension, and the node never downloads it.
 */
import { AlthingError } from "../../../crypto/error.ts";
import type { RecordSource } from "../../../src/data/columns.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { type BucketCredentials, bucketCredentialsSchema, readCredentials } from "./credentials.ts";
import { type EngineLimits, type LockedEngine, openLockedEngine } from "./engine/lockedEngine.ts";
import { sqlText } from "./engine/sql.ts";
import { allowedRemote, type FileAccess } from "./remoteSettings.ts";
import { download } from "./s3/download.ts";
import { findObject } from "./s3/listObjects.ts";
import { TableSource, type TableSourceOptions } from "./tableSource.ts";
import { parquetTable } from "./tables/parquetTable.ts";

export interface RemoteFile {
	readonly url: string;
	/** The bucket's credentials. Without them, access is anonymous. */
	readonly credentialsFile?: string | undefined;
}

export interface RemoteOptions extends TableSourceOptions, FileAccess {
	readonly limits: EngineLimits;
}

interface Opened {
	readonly engine: LockedEngine;
	/** Where the engine reads the file. */
	readonly path: string;
}

const EXTENSION = "httpfs";

/**
 * @throws AlthingError `data.remote_not_allowed`, `data.extension_missing`, `data.credentials`, `data.unreadable`
 */
export async function openRemote(
	file: RemoteFile,
	description: DatasetSchema,
	options: RemoteOptions,
): Promise<RecordSource> {
	const { engine, path } = await openEngine(file, options);
	try {
		return new TableSource(engine, await parquetTable(engine, path, file.url), description, options);
	} catch (error) {
		engine.close();
		throw error;
	}
}

async function openEngine({ url, credentialsFile }: RemoteFile, options: RemoteOptions): Promise<Opened> {
	const { extensionDirectory } = allowedRemote(options.remote, url);
	const credentials = credentialsFile && (await readCredentials(credentialsFile, bucketCredentialsSchema));
	if (credentials && credentials.keyId === undefined) return openCopy(url, credentialsFile, options);

	if (extensionDirectory === undefined)
		throw new AlthingError(
			"data.extension_missing",
			`${url} is a single file, which needs DuckDB's ${EXTENSION} extension. Install it and set data.streaming.remote.extensionDirectory. A folder on S3 needs no extension: end its address with a slash.`,
			{ url },
		);
	const secret = credentials ? [secretOf(credentials, url)] : [];
	const engine = await openLockedEngine([url], options.limits, {
		extensionDirectory,
		beforeLock: [`LOAD ${EXTENSION}`, ...secret],
	}).catch((error: unknown) => {
		// The statements hold the bucket's secret, and the engine's errors quote statements.
		const missing = /LOAD|extension/i.test(error instanceof Error ? error.message : "");
		throw new AlthingError(
			missing ? "data.extension_missing" : "data.credentials",
			missing
				? `${url} needs DuckDB's ${EXTENSION} extension, which is not installed in ${extensionDirectory} for this version. Fetch it with \`INSTALL ${EXTENSION}\` in DuckDB's own shell of the same version, and point data.streaming.remote.extensionDirectory at it.`
				: `The credentials file ${credentialsFile} is not accepted by the ${EXTENSION} extension.`,
			{ url },
		);
	});
	return { engine, path: url };
}

/** The extension cannot renew a provider's keys during a pass, so the node downloads such a file itself. */
async function openCopy(url: string, credentialsFile: string, options: RemoteOptions): Promise<Opened> {
	const object = await findObject(decodeURIComponent(url), credentialsFile, options);
	const { path, release } = await download({ ...object, credentialsFile }, options);

	const engine = await openLockedEngine([path], options.limits).catch(async (error) => {
		await release();
		throw error;
	});
	const close = () => {
		engine.close();
		release().catch(() => {});
	};
	return { engine: { ...engine, close }, path };
}

/** Returns the statement that gives DuckDB the bucket's credentials, scoped to this file. */
function secretOf(
	{ keyId = "", secret = "", sessionToken, region, endpoint }: BucketCredentials,
	url: string,
): string {
	const options = [
		"TYPE s3",
		`KEY_ID ${sqlText(keyId)}`,
		`SECRET ${sqlText(secret)}`,
		...(sessionToken === undefined ? [] : [`SESSION_TOKEN ${sqlText(sessionToken)}`]),
		...(region === undefined ? [] : [`REGION ${sqlText(region)}`]),
		...(endpoint === undefined ? [] : [`ENDPOINT ${sqlText(endpoint)}`, "URL_STYLE 'path'"]),
		`SCOPE ${sqlText(url)}`,
	];
	return `CREATE SECRET bucket (${options.join(", ")})`;
}
