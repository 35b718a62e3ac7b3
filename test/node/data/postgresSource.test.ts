import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { getCACertificates, setDefaultCACertificates } from "node:tls";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { examined } from "#node/data/sources/openLocation.ts";
import type { PostgresTable } from "#node/data/sources/postgres/postgresConnection.ts";
import { openPostgres } from "#node/data/sources/postgres/postgresSource.ts";
import { passOver } from "#src/data/batches/streamedPass.ts";
import type { ColumnChunk } from "#src/data/columns.ts";
import { personHashes } from "#src/data/persons/personIds.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { AUTHORITY, identity, TLS } from "../outbound/fixtures.ts";
import { SETTINGS } from "./reading.ts";
import { type Script, type ScriptedPostgres, scriptedPostgres } from "./scriptedPostgres.ts";

const description: DatasetSchema = {
	name: "visits",
	label: { kind: "class", column: "kind", classes: ["a", "b"] },
	features: { count: 2, bounds: [0, 10_000], scale: "unit" },
};
const ROWS = 5000;
const table = {
	columns: [
		["x", "integer"],
		["kind", "text"],
		["y", "double precision"],
	],
	rows: Array.from({ length: ROWS }, (_, i) => [String(i), i % 2 ? " b " : "a", "0.1"]),
} as const;
const script: Script = { password: "pa'ss", table };

let folder: string;
let credentialsFile: string;
const servers: ScriptedPostgres[] = [];
beforeAll(() => {
	folder = mkdtempSync(join(tmpdir(), "althing-postgres-"));
	credentialsFile = credentials("reader.yaml", "user: reader\npassword: pa'ss\n");
});
afterEach(async () => {
	for (const server of servers.splice(0)) await server.close();
});
afterAll(() => rmSync(folder, { recursive: true }));

function credentials(name: string, text: string, mode = 0o600): string {
	const path = join(folder, name);
	writeFileSync(path, text);
	chmodSync(path, mode);
	return path;
}

async function serve(
	changes: Partial<Script> = {},
): Promise<{ server: ScriptedPostgres; address: PostgresTable }> {
	const server = await scriptedPostgres({ ...script, ...changes });
	servers.push(server);
	const address = {
		host: "127.0.0.1",
		port: server.port,
		database: "clinic",
		schema: "public",
		table: 'vi"sits',
		credentialsFile,
	};
	return { server, address };
}

async function failure(run: () => Promise<unknown>): Promise<{ code: string; message: string }> {
	try {
		await run();
	} catch (error) {
		return error as { code: string; message: string };
	}
	throw new Error("nothing was thrown");
}

describe("a Postgres table", () => {
	it("is read through a cursor, column by column, in a read-only transaction, as often as asked", {
		tags: "slow",
	}, async () => {
		const { server, address } = await serve();
		const source = await openPostgres(address, description);
		expect(source.columns).toEqual(["x", "y"]);
		const chunks: ColumnChunk[] = [];
		for await (const chunk of source.chunks()) chunks.push(chunk);
		expect(chunks.map(({ rows }) => rows)).toEqual([4096, ROWS - 4096]);
		expect(chunks[1]!.columns[0]![3]).toBe(4099);
		expect(chunks[1]!.columns[1]![3]).toBe(0.1);
		expect([...chunks[0]!.labels.subarray(0, 4)]).toEqual([0, 1, 0, 1]);
		const counted = await passOver({
			source,
			description,
			splitKey: new Uint8Array(32),
			heldOutFraction: 0.2,
			count: true,
		});
		expect(counted.rows).toBe(ROWS);
		await source.close();
		expect(server.greetings).toEqual(["plain"]);
		expect(server.statements[0]).toBe("BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY");
		const declared = server.statements.filter((statement) => statement.startsWith("DECLARE"));
		expect(declared).toEqual(
			Array(2).fill(
				'DECLARE records NO SCROLL CURSOR FOR SELECT "x"::text, "kind"::text, "y"::text FROM "public"."vi""sits"',
			),
		);
		expect(server.statements.every((statement) => !statement.includes("pa'ss"))).toBe(true);
	});

	it("has the persons of its CSV export, and refuses a row without one", async () => {
		const columns = [["id", "numeric"], ...table.columns] as const;
		const personsOf = async (id: string | null) => {
			const { address } = await serve({ table: { columns, rows: [[id, "7", "a", "0.1"]] } });
			const source = await openPostgres(address, { ...description, person: "id" });
			return (await Array.fromAsync(source.chunks()).finally(() => source.close()))[0]!.persons;
		};
		expect(await personsOf("17.000")).toEqual(
			personHashes(["17"], { source: "", name: "", type: "text" }, 0),
		);
		expect((await failure(() => personsOf(null))).code).toBe("data.missing_person");
	});

	it("has row names that are no part of a record, as its CSV export has", async () => {
		const columns = [["Unnamed: 0", "bigint"], ...table.columns] as const;
		const { address } = await serve({ table: { columns, rows: [["0", "7", "a", "0.1"]] } });
		const source = await openPostgres(address, description);
		const [chunk] = await Array.fromAsync(source.chunks());
		await source.close();
		expect([source.columns, source.cellColumns]).toEqual([
			["x", "y"],
			["kind", "x", "y"],
		]);
		expect([chunk?.raw?.length, chunk?.cells?.length]).toEqual([4, 3]);
	});

	it("is read through a pooler, and for as long as it takes whatever limits its role has", async () => {
		const { server, address } = await serve({ pooler: true });
		const source = await openPostgres(address, description);
		let rows = 0;
		for await (const chunk of source.chunks()) rows += chunk.rows;
		await source.close();
		expect(rows).toBe(ROWS);
		const settings = server.statements.find((statement) => statement.includes("set_config"));
		for (const limit of ["statement_timeout", "transaction_timeout", "idle_in_transaction_session_timeout"])
			expect(settings).toContain(limit);
	});

	it("refuses missing values and labels outside the list", { tags: "slow" }, async () => {
		const survey = async (row: readonly (string | null)[]) => {
			const { address } = await serve({ table: { ...table, rows: [...table.rows.slice(0, 2), row] } });
			const source = await openPostgres(address, description);
			try {
				return await failure(() =>
					passOver({ source, description, splitKey: new Uint8Array(32), heldOutFraction: 0.2, count: true }),
				);
			} finally {
				await source.close();
			}
		};
		expect((await survey(["1", "a", null])).code).toBe("data.not_numeric");
		expect((await survey(["NaN", "a", "1"])).code).toBe("data.not_numeric");
		expect((await survey(["1", null, "1"])).code).toBe("data.missing_label");
		const unknown = await survey(["1", "secret", "1"]);
		expect(unknown.code).toBe("data.unknown_label");
		expect(unknown.message).toContain("Record 3");
		expect(unknown.message).not.toContain("secret");
	});

	it.each([
		["a wrong password", { password: "other" }, "data.access_refused"],
		["no such table", { table: { columns: [], rows: [] } }, "data.unreadable"],
		[
			"other columns",
			{ table: { ...table, columns: table.columns.slice(0, 2) } },
			"data.wrong_feature_count",
		],
		["no label column", { table: { ...table, columns: [["x", "integer"]] } }, "data.missing_label_column"],
		[
			"a right that is not granted",
			{ fails: { on: "pg_attribute", sqlState: "42501" } },
			"data.access_refused",
		],
	] as const)("is refused for %s", { tags: "slow" }, async (_, changes, code) => {
		const { address } = await serve(changes as Partial<Script>);
		expect((await failure(() => openPostgres(address, description))).code).toBe(code);
	});

	it("tells of an error by its code alone, for the server's words may quote a record", async () => {
		const { address } = await serve({ fails: { on: "FETCH", sqlState: "22P02" } });
		const source = await openPostgres(address, description);
		const error = await failure(async () => {
			for await (const chunk of source.chunks()) expect(chunk.rows).toBeGreaterThan(0);
		});
		expect(error).toMatchObject({ code: "data.unreadable" });
		expect(error.message).toContain("22P02");
		expect(error.message).not.toContain("secret");
		expect(error).not.toHaveProperty("cause");
		await source.close();
	});

	it("ends a pass that is interrupted, and one whose server goes away", { tags: "slow" }, async () => {
		for (const stop of ["interrupt", "server"]) {
			const { server, address } = await serve();
			const source = await openPostgres(address, description);
			const chunks = source.chunks()[Symbol.asyncIterator]();
			await chunks.next();
			if (stop === "interrupt") source.interrupt();
			else await server.close();
			expect((await failure(() => chunks.next())).code).toBe("data.unreachable");
			await source.close();
		}
	});

	it("is read over TLS with a verified certificate alone, beyond this machine", async () => {
		// An address of this machine that does not look like one.
		const elsewhere = { host: "127.1" };
		const plain = await serve();
		const refused = await failure(() => openPostgres({ ...plain.address, ...elsewhere }, description));
		expect(refused).toMatchObject({ code: "data.untrusted_server" });
		expect(refused.message).toContain("does not offer TLS");
		expect(plain.server.greetings).toEqual(["tls"]);
		const authority = "test/node/rpc/tls/localhost.crt";
		const tls = { cert: readFileSync(authority), key: readFileSync("test/node/rpc/tls/localhost.key") };
		const secured = await serve({ tls });
		const unknown = await failure(() => openPostgres({ ...secured.address, ...elsewhere }, description));
		expect(unknown).toMatchObject({ code: "data.untrusted_server" });
		const known = credentials(
			"authority.yaml",
			`user: reader\npassword: pa'ss\ncertificateAuthority: ${authority}\n`,
		);
		const misnamed = { ...secured.address, ...elsewhere, credentialsFile: known };
		expect((await failure(() => openPostgres(misnamed, description))).message).toContain("ALTNAME");
		expect(secured.server.statements).toEqual([]);
	});

	it("needs a credentials file that is the node's alone and says what it must", async () => {
		const { address, server } = await serve();
		const opening = async (path: string) =>
			failure(() => openPostgres({ ...address, credentialsFile: path }, description));
		const open = credentials("open.yaml", "user: reader\npassword: pa'ss\n", 0o640);
		expect((await opening(open)).code).toBe("keystore.permissions");
		expect((await opening(join(folder, "none.yaml"))).code).toBe("data.credentials");
		for (const text of ["user: reader\n", "user: reader\npassword: x\nhost: elsewhere\n", "user: [\n"]) {
			const error = await opening(credentials("wrong.yaml", text));
			expect(error.code).toBe("data.credentials");
			expect(error.message).not.toContain("elsewhere");
		}
		expect(server.greetings).toEqual([]);
	});

	it("cannot be reached where nobody listens", async () => {
		const { address, server } = await serve();
		await server.close();
		expect((await failure(() => openPostgres(address, description))).code).toBe("data.unreachable");
	});
});

describe("TLS on loopback", () => {
	const certificateAuthority = join(TLS, "authority.crt");
	const secured = { tls: identity(), refusesPlain: { sqlState: "28000" } };

	async function open(
		keys: object,
		{ host = "127.0.0.1", authorities = [] as string[] } = {},
		changes: Partial<Script> = secured,
	) {
		const { address, server } = await serve(changes);
		const file = credentials("tls.yaml", JSON.stringify({ user: "reader", password: "pa'ss", ...keys }));
		const source = await openPostgres({ ...address, host, credentialsFile: file }, description, authorities);
		await source.close();
		return server.greetings;
	}

	it("is used with the file's authority, which replaces the others", async () => {
		expect(await open({ certificateAuthority })).toEqual(["tls"]);
		const other = { certificateAuthority: "test/node/rpc/tls/localhost.crt" };
		await expect(open(other, { authorities: [AUTHORITY] })).rejects.toThrow("authority is not trusted");
		await expect(open({ certificateAuthority: join(folder, "none") })).rejects.toMatchObject({
			code: "egress.bad_file",
		});
	});

	it("is used with the node's authorities", async () => {
		expect(await open({ tls: true }, { authorities: [AUTHORITY] })).toEqual(["tls"]);
		await expect(open({ tls: true })).rejects.toThrow("authority is not trusted");
	});

	it("trusts the machine's authorities beside the node's", async () => {
		const before = getCACertificates();
		onTestFinished(() => setDefaultCACertificates(before));
		setDefaultCACertificates([AUTHORITY]);
		const authorities = [readFileSync("test/node/rpc/tls/localhost.crt", "utf8")];
		expect(await open({ tls: true }, { authorities })).toEqual(["tls"]);
	});

	it.each(["127.0.0.1", "localhost"])("verifies the server name through a tunnel at %s", async (host) => {
		expect(await open({ serverName: "node.test" }, { host, authorities: [AUTHORITY] })).toEqual(["tls"]);
		await expect(open({ certificateAuthority, serverName: "other.test" }, { host })).rejects.toThrow(
			"set serverName",
		);
	});

	it("is never given up once it is asked for", async () => {
		await expect(open({ tls: true }, {}, {})).rejects.toThrow("does not offer TLS");
		await expect(open({ certificateAuthority }, {}, { tls: identity("expired") })).rejects.toThrow(
			"has expired",
		);
		for (const keys of [{ tls: false }, { serverName: "/run/socket" }])
			await expect(open(keys)).rejects.toThrow("is not valid at");
	});

	it.each([
		{ sqlState: "28000", message: "kein pg_hba.conf-Eintrag", routine: "ClientAuthentication" },
		{ sqlState: "08P01", message: "SSL required" },
	])("is advised after the refusal $message", async (refusesPlain) => {
		const { message } = await failure(() => open({}, {}, { refusesPlain }));
		expect(message).toContain("set tls: true");
		expect(message).not.toContain("role");
	});

	it("is not advised for an unknown role", async () => {
		const refusesPlain = { sqlState: "28000", routine: "InitializeSessionUserId" };
		await expect(open({}, {}, { refusesPlain })).rejects.toMatchObject({ code: "data.access_refused" });
	});
});

describe("a table's types", () => {
	/** As PostgreSQL 15 casts them to text. */
	const typed = {
		columns: [
			["a_dose", "real"],
			["b_icd", "numeric"],
			["c_ill", "boolean"],
			["d_seen", "timestamp with time zone"],
			["e_codes", "integer[]"],
			["f_host", "inet"],
		],
		rows: [
			["0.1", "401.90", "true", "1980-04-03 00:00:00+01", "{1,2}", "10.0.0.1/32"],
			["0.2", "250.10", "false", "1991-07-01 00:00:00+02", null, "10.0.0.0/8"],
		],
	} as const;
	const schemaWith = (classes: readonly string[]) =>
		datasetSchemaShape.parse({
			name: "typed",
			label: { kind: "class", column: "c_ill", classes },
			key: "f_host",
			ignore: ["e_codes"],
			features: {
				scale: "unit",
				columns: {
					a_dose: { kind: "category", values: ["0.1", "0.2"] },
					b_icd: { kind: "category", values: ["250.10", "401.9"] },
					d_seen: { kind: "date", bounds: ["1950-01-01", "2030-12-31"] },
				},
			},
		});

	it.each([
		["f", "t"],
		["false", "true"],
		["0", "1"],
	])("give what COPY gives, with the classes %s and %s", { tags: "slow" }, async (...classes) => {
		const { address } = await serve({ table: typed });
		const source = await openPostgres(address, schemaWith(classes));
		const [{ columns, labels, keys, raw = [] }] = (await Array.fromAsync(source.chunks())) as [ColumnChunk];
		await source.close();
		expect([...columns, labels].map((codes) => [...codes])).toEqual([
			[0, 1],
			[1, 0],
			[3745, 7851],
			[1, 0],
		]);
		expect(keys).toEqual(["10.0.0.1", "10.0.0.0/8"]);
		// Stored splits rest on these.
		expect(raw.slice(0, 4).map((codes) => codes[0])).toEqual([0.1, 401.9, 1, 3745].map(Math.fround));
	});

	it("name the zone of their days", async () => {
		const { address } = await serve({ table: typed });
		const { warnings } = await examined({ kind: "postgres", ...address }, schemaWith(["f", "t"]), SETTINGS);
		expect(warnings).toEqual([expect.stringMatching(/"d_seen".*Europe\/Berlin/)]);
	});
});
