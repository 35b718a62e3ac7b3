/** Tries the scan without a network, on a database of invented advisories. Each check throws on failure. */
import assert from "node:assert/strict";
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { SbomEntry } from "./sbom.ts";
import { isMatchable, readComponents, runGrype, type Scan, scanSbom } from "./scan.ts";

/** The major version of Grype's database schema. */
const SCHEMA = 6;

export interface PlantedAdvisory {
	readonly id: string;
	/** It is filed under the component's CPE if there is one, and otherwise under its name in npm. */
	readonly component: Pick<SbomEntry, "name" | "cpe">;
	/** The affected versions, such as `< 1.2.0`. */
	readonly range: string;
}

/** Returns the settings under which Grype uses only the database in `folder`, and connects to nothing. */
export function offlineSettings(folder: string): NodeJS.ProcessEnv {
	return { GRYPE_DB_CACHE_DIR: join(folder, "cache"), GRYPE_DB_AUTO_UPDATE: "false" };
}

/** Imports a database of these advisories, as an operator imports a downloaded one. */
export async function importFixture(
	folder: string,
	advisories: readonly PlantedAdvisory[],
	builtAt = new Date(),
): Promise<void> {
	mkdirSync(folder, { recursive: true });
	const file = join(folder, "vulnerability.db");
	const importFile = () => runGrype(["db", "import", file], offlineSettings(folder));

	// The first import creates the other tables, so that they are those of the installed Grype.
	editDatabase(file, (database) => {
		database.exec(
			"CREATE TABLE db_metadata (build_timestamp datetime NOT NULL, model integer NOT NULL, revision integer NOT NULL, addition integer NOT NULL)",
		);
		insertRow(database, "db_metadata", {
			build_timestamp: builtAt.toISOString(),
			model: SCHEMA,
			revision: 0,
			addition: 0,
		});
	});
	await importFile();
	copyFileSync(join(folder, `cache/${SCHEMA}/vulnerability.db`), file);

	editDatabase(file, (database) => {
		insertRow(database, "providers", { id: "fixture" });
		for (const advisory of advisories) insertAdvisory(database, advisory);
	});
	await importFile();
}

function editDatabase(file: string, edit: (database: DatabaseSync) => void): void {
	const database = new DatabaseSync(file);
	try {
		database.exec("BEGIN");
		edit(database);
		database.exec("COMMIT");
	} finally {
		database.close();
	}
}

/** @returns the ID of the row, which is added unless the table has it */
function insertRow(database: DatabaseSync, table: string, row: Record<string, string | number>): number {
	const [columns, values] = [Object.keys(row), Object.values(row)];
	const where = columns.map((column) => `${column} = ?`).join(" AND ");
	const found = database.prepare(`SELECT rowid AS id FROM ${table} WHERE ${where}`).get(...values);
	if (found !== undefined) return Number(found.id);

	const insert = database.prepare(`INSERT INTO ${table} (${columns}) VALUES (${columns.map(() => "?")})`);
	return Number(insert.run(...values).lastInsertRowid);
}

function insertAdvisory(database: DatabaseSync, { id, component, range }: PlantedAdvisory): void {
	const insertBlob = (value: object) => insertRow(database, "blobs", { value: JSON.stringify(value) });
	const severities = [{ scheme: "CHML", value: "high", rank: 1 }];
	const handle = {
		vulnerability_id: insertRow(database, "vulnerability_handles", {
			name: id,
			status: "active",
			provider_id: "fixture",
			blob_id: insertBlob({ id, description: "Invented for a test.", severities }),
		}),
		blob_id: insertBlob({ cves: [id], ranges: [{ version: { constraint: range } }] }),
	};

	if (component.cpe === undefined) {
		const package_id = insertRow(database, "packages", { ecosystem: "npm", name: component.name });
		insertRow(database, "affected_package_handles", { ...handle, package_id });
		return;
	}
	const [, , part = "", vendor = "", product = ""] = component.cpe.split(":");
	const any = {
		edition: "",
		language: "",
		software_edition: "",
		target_hardware: "",
		target_software: "",
		other: "",
	};
	// A real advisory names a vendor, even if the SBOM does not.
	const cpe_id = insertRow(database, "cpes", {
		part,
		vendor: vendor.replace("*", "fixture"),
		product,
		...any,
	});
	insertRow(database, "affected_cpe_handles", { ...handle, cpe_id });
}

/**
 * Plants two advisories for each component that has a version: one that affects its version, and one that its version
 * has fixed. The scan must report the first and not the second.
 */
export async function tryScan(sbomFile: string, folder: string): Promise<Scan> {
	const components = readComponents(sbomFile).filter(({ version }) => version !== undefined);
	const unnamed = components.filter((one) => !isMatchable(one)).map(({ purl }) => purl);
	assert.deepEqual(unnamed, [], "components with a version, but without a name that scanners match");

	const planted = components.flatMap((component, index) => [
		{ id: `FIXTURE-OPEN-${index}`, component, range: `= ${component.version}` },
		{ id: `FIXTURE-FIXED-${index}`, component, range: `< ${component.version}` },
	]);
	await importFixture(folder, planted);
	const scan = await scanSbom(sbomFile, offlineSettings(folder));

	const reported = new Set(scan.findings.map(({ advisory, purl }) => `${advisory} ${purl}`));
	const listReported = (kind: string, expected: boolean) =>
		components.flatMap(({ purl }, index) =>
			reported.has(`FIXTURE-${kind}-${index} ${purl}`) === expected ? purl : [],
		);
	assert.deepEqual(listReported("OPEN", false), [], "components whose advisory the scan missed");
	assert.deepEqual(listReported("FIXED", true), [], "components that were reported for a fixed advisory");
	return scan;
}
