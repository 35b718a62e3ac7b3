/**
 * The connection to a Postgres server: TLS with a verified certificate, unless the server is on this machine and the
 * credentials file does not ask for it. Its errors can quote values, so only their SQLSTATE is reported.
 */

import { Socket } from "node:net";
import pg from "pg";
import { AlthingError } from "#crypto/error.ts";
import { readChain } from "#node/outbound/certificates.ts";
import { Connector } from "#node/outbound/connector.ts";
import { explain } from "#node/outbound/failure.ts";
import { isLoopback } from "#node/outbound/loopback.ts";
import type { DecidedFormats } from "#src/data/features/columnFormat.ts";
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

/** A socket that dials one host, whichever the driver names. The driver's host is the name that TLS verifies. */
class SocketTo extends Socket {
	readonly #address: { readonly host: string; readonly port: number };

	constructor(host: string, port: number) {
		super();
		this.#address = { host, port };
	}

	override connect(): this {
		return super.connect(this.#address);
	}
}

/** @param authorities PEM certificates that are trusted in addition to the system's */
export async function connect(
	{ host, port, database, credentialsFile }: PostgresTable,
	name: string,
	authorities: readonly string[] = [],
): Promise<{ client: pg.Client; socket: Socket }> {
	const credentials = await readCredentials(credentialsFile, databaseCredentialsSchema);
	const { user, password, tls, certificateAuthority, serverName } = credentials;
	const usesTls = !isLoopback(host) || (tls ?? certificateAuthority ?? serverName) !== undefined;
	const own = certificateAuthority && { ca: (await readChain(".", certificateAuthority)).map(String) };

	const socket = new SocketTo(host, port);
	const client = new pg.Client({
		host: serverName ?? host,
		port,
		database,
		user,
		password,
		// Always set, because the driver would otherwise take it from the environment.
		ssl: usesTls && new Connector({ authorities }).tlsOptions(serverName ?? host, own || {}),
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
		if (usesTls || !mayNeedTls(error)) throw explained(error, name);
		throw new AlthingError(
			"data.credentials",
			`${name}: the server refuses this connection, which is not encrypted. If it requires TLS, set tls: true in ${credentialsFile}, and serverName if this is a tunnel. Otherwise check its pg_hba.conf.`,
			{ source: name, reason: error.code },
		);
	}
}

/**
 * Postgres translates its messages, and has one SQLSTATE for a connection that no rule admits and for an unknown
 * role. Only the routine tells them apart. Poolers use other states, and write English.
 */
function mayNeedTls(error: unknown): error is pg.DatabaseError {
	if (!(error instanceof pg.DatabaseError)) return false;
	if (error.code === "28000") return error.routine !== "InitializeSessionUserId";
	return /\b(?:SSL|TLS)\b/.test(error.message);
}

/** Converts a driver error, omitting the server's message. */
export function explained(error: unknown, name: string): AlthingError {
	if (error instanceof AlthingError) return error;
	const { code = "", message = "" } = error as { code?: string; message?: string };
	const told = (kind: string, what: string) =>
		new AlthingError(`data.${kind}`, `${name}: ${what}.`, { source: name, reason: code });
	if (message.includes("does not support SSL"))
		return told(
			"untrusted_server",
			"the server does not offer TLS, which is required for a remote host, and whenever the credentials file has tls, certificateAuthority or serverName",
		);
	if (code.includes("ALTNAME"))
		return told(
			"untrusted_server",
			`${explain(error).reason}; set serverName in the credentials file to the name in the certificate`,
		);
	if (/CERT|SELF_SIGNED|ISSUER|SIGNATURE/.test(code))
		return told(
			"untrusted_server",
			`${explain(error).reason}; check the server's certificate, and certificateAuthority in the credentials file`,
		);
	if (/^28/.test(code) || code === "42501")
		return told("access_refused", `the server refuses the role in the credentials file (SQLSTATE ${code})`);
	if (error instanceof pg.DatabaseError) return told("unreadable", `the query failed (SQLSTATE ${code})`);
	return told("unreachable", `the connection failed (${code || "it was closed"})`);
}
