/**
 * Reads a Parquet file from https:// or s3://, if the node's configuration allows it. The node downloads it to a
 * temporary copy. Where the operator has set `extensionDirectory`, DuckDB's httpfs extension streams it instead.
 */
import { AlthingError } from "#crypto/error.ts";
import type { RecordSource } from "#src/data/columns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type BucketCredentials, bucketCredentialsSchema, readCredentials } from "./credentials.ts";
import { type EngineLimits, type LockedEngine, openLockedEngine } from "./engine/lockedEngine.ts";
import { sqlText } from "./engine/sql.ts";
import { downloadHttps } from "./httpsDownload.ts";
import { allowedRemote, type FileAccess } from "./remoteSettings.ts";
import { download } from "./s3/download.ts";
import { isOnS3, locatePublicObject } from "./s3/endpoint.ts";
import { findObject } from "./s3/listObjects.ts";
import { TableSource, type TableSourceOptions } from "./tableSource.ts";
import { parquetTable } from "./tables/parquetTable.ts";
import type { TemporaryCopy } from "./temporaryCopy.ts";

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
	// The extension cannot renew a provider's keys during a pass.
	if (extensionDirectory === undefined || (credentials && credentials.keyId === undefined))
		return openCopy(await downloadFile({ url, credentialsFile }, options), options);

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
				? `data.streaming.remote.extensionDirectory names ${extensionDirectory}, which has no ${EXTENSION} extension for this version of DuckDB. Remove that key, and the node downloads ${url} itself.`
				: `The credentials file ${credentialsFile} is not accepted by the ${EXTENSION} extension.`,
			{ url },
		);
	});
	return { engine, path: url };
}

async function downloadFile(
	{ url, credentialsFile }: RemoteFile,
	access: FileAccess,
): Promise<TemporaryCopy> {
	if (!isOnS3(url)) return downloadHttps(new URL(url), access);
	if (credentialsFile === undefined) return downloadHttps(locatePublicObject(url), access);
	const object = await findObject(decodeURIComponent(url), credentialsFile, access);
	return download({ ...object, credentialsFile }, access);
}

async function openCopy({ path, release }: TemporaryCopy, options: RemoteOptions): Promise<Opened> {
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
