/**
 * Streams a Parquet file from https:// or s3:// with DuckDB's httpfs extension, if the node's configuration
 * allows it. The operator installs the extension. The node never downloads it.
 */
import { AlthingError } from "../../../crypto/error.ts";
import type { RecordSource } from "../../../src/data/columns.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { bucketCredentialsSchema, readCredentials } from "./credentials.ts";
import { type EngineLimits, openLockedEngine, sqlText } from "./engine/lockedEngine.ts";
import { allowedRemote, type RemoteSettings } from "./remoteSettings.ts";
import { TableSource, type TableSourceOptions } from "./tableSource.ts";
import { parquetTable } from "./tables/parquetTable.ts";

export interface RemoteFile {
	readonly url: string;
	/** The bucket's credentials. Without them, access is anonymous. */
	readonly credentialsFile?: string | undefined;
}

export interface RemoteOptions extends TableSourceOptions {
	readonly limits: EngineLimits;
	readonly remote: RemoteSettings | undefined;
}

const EXTENSION = "httpfs";

/**
 * @throws AlthingError `data.remote_not_allowed`, `data.extension_missing`, `data.credentials`, `data.unreadable`
 */
export async function openRemote(
	{ url, credentialsFile }: RemoteFile,
	description: DatasetSchema,
	{ limits, remote, ...options }: RemoteOptions,
): Promise<RecordSource> {
	const { extensionDirectory } = allowedRemote(remote, url);
	if (extensionDirectory === undefined)
		throw new AlthingError(
			"data.extension_missing",
			`${url} is a single file, which needs DuckDB's ${EXTENSION} extension. Install it and set data.streaming.remote.extensionDirectory. A folder on S3 needs no extension: end its address with a slash.`,
			{ url },
		);
	const secret = credentialsFile === undefined ? [] : [await secretOf(credentialsFile, url)];
	const engine = await openLockedEngine([url], limits, {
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
	try {
		return new TableSource(engine, await parquetTable(engine, url, url), description, options);
	} catch (error) {
		engine.close();
		throw error;
	}
}

/** Returns the statement that gives DuckDB the bucket's credentials, scoped to this file. */
async function secretOf(file: string, url: string): Promise<string> {
	const { keyId, secret, sessionToken, region, endpoint } = await readCredentials(
		file,
		bucketCredentialsSchema,
	);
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
