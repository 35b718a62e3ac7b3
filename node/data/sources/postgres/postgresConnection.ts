/**
 * The connection to a Postgres server: TLS with a verified certificate unless the server is on this machine. Its errors
 * can quote values, so only their SQLSTATE is reported.
 */

import { readFile } from "node:fs/promises";
import { Socket } from "node:net";
import pg from "pg";
import { AlthingError } from "../../../../crypto/error.ts";
import type { DecidedFormats } from "../../../../src/data/features/columnFormat.ts";
import { isLoopback } from "../../../outbound/loopback.ts";
import { databaseCredentialsSchema, readCredentials } from "../credentials.ts";

export interface PostgresTable {
	readonly host: string;
	readonly port: number;
	readonly database: string;
	readonly schema: string;
	readonly table: string;
	readonly credentialsFile: string;
	readonly formats?: DecidedFormats | undefined;
}

const CONNECT_TIMEOUT_MS = 15_000;

export function nameOf({ host, port, database, schema, table }: PostgresTable): string {
	return `Table ${schema}.${table} of postgres://${host}:${port}/${database}`;
}

export async function connect(
	table: PostgresTable,
	name: string,
): Promise<{ client: pg.Client; socket: Socket }> {
	const { host, port, database } = table;
	const credentials = await readCredentials(table.credentialsFile, databaseCredentialsSchema);
	const { user, password, certificateAuthority } = credentials;
	const ca = certificateAuthority === undefined ? undefined : await readFile(certificateAuthority);
	const socket = new Socket();
	const client = new pg.Client({
		host,
		port,
		database,
		user,
		password,
		// Always set, because the driver would otherwise take it from the environment.
		ssl: isLoopback(host)
			? false
			: { rejectUnauthorized: true, minVersion: "TLSv1.2", ...(ca === undefined ? {} : { ca }) },
		stream: () => socket,
		connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
		keepAlive: true,
		application_name: "althing",
	});
	// A connection lost between queries is reported by the next query.
	client.on("error", () => {});
	try {
		await client.connect();
		return { client, socket };
	} catch (error) {
		socket.destroy();
		throw explained(error, name);
	}
}

/** Converts a driver error, omitting the server's message. */
export function explained(error: unknown, name: string): AlthingError {
	if (error instanceof AlthingError) return error;
	const { code = "", message = "" } = error as { code?: string; message?: string };
	const told = (kind: string, what: string) =>
		new AlthingError(`data.${kind}`, `${name}: ${what}.`, { source: name, reason: code });
	if (message.includes("does not support SSL"))
		return told("untrusted_server", "the server does not offer TLS, which is required for remote hosts");
	if (/CERT|SELF_SIGNED|ISSUER|ALTNAME/.test(code))
		return told(
			"untrusted_server",
			`the server's certificate cannot be verified (${code}); set certificateAuthority in the credentials file`,
		);
	if (/^28/.test(code) || code === "42501")
		return told("access_refused", `the server refuses the role in the credentials file (SQLSTATE ${code})`);
	if (/^[0-9A-Z]{5}$/.test(code)) return told("unreadable", `the query failed (SQLSTATE ${code})`);
	return told("unreachable", `the connection failed (${code || "it was closed"})`);
}
