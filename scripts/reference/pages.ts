/** The generated parts of docs/reference/. Each page has a hand-written introduction, and markers around each part. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { z } from "zod";
import { nodeConfigJsonSchema } from "../../node/config/schema.ts";
import { rulesFileSchema } from "../../node/federation/rules/rulesFile.ts";
import { ALL_TECHNIQUES } from "../../src/catalog/techniques.ts";
import { CONTROLS } from "../../src/compliance/catalogs/catalog.ts";
import { CHECKS, type CheckId } from "../../src/compliance/checks/allChecks.ts";
import { columnMappingShape } from "../../src/data/mapping/keys.ts";
import { registeredSchemaShape } from "../../src/data/schema.ts";
import { queryReleaseSchema } from "../../src/techniques/queries/release.ts";
import { tuningSchema } from "../../src/techniques/training/tuning.ts";
import { itemRows, jobRows } from "../disclosureTables.ts";
import { commandSections, globalOptions } from "./commands.ts";
import { errorSections } from "./errorCodes.ts";
import { experimentalTable, stableTable, withStatusCells } from "./featureStatus.ts";
import { code, markers, type Parts, paragraphs, table } from "./format.ts";
import { JAVASCRIPT_PAGES } from "./javascript/pages.ts";
import { jobReference } from "./jobs/pages.ts";
import { byTopLevelKey, type JsonSchema, jsonSchemaOf, keyRows, keyTable } from "./keys.ts";
import { alertTable, metricTable, prometheusRuleTable } from "./monitoring.ts";
import { MISTAKE_TABLES } from "./plantedMistakes.ts";
import { messageSections } from "./protocol/messages.ts";
import { requirementTable } from "./protocol/requirements.ts";
import { RPC_PAGES } from "./rpc/pages.ts";
import { trustedTable } from "./trustedCode.ts";

const ROOT = join(import.meta.dirname, "../..");
const jobs = jobReference(ROOT, ALL_TECHNIQUES);

const keysOf = (schema: z.ZodType) => () => keyTable(keyRows(jsonSchemaOf(schema)));

function configurationSections(): string {
	const groups = byTopLevelKey(keyRows(nodeConfigJsonSchema() as JsonSchema));
	return paragraphs([...groups].flatMap(([key, rows]) => [`## ${key}`, keyTable(rows)]));
}

function checkTable(): string {
	const rows = (Object.keys(CHECKS) as CheckId[]).sort().map((check) => {
		const controls = CONTROLS.filter(({ checks }) => checks.includes(check)).map(({ id }) => id);
		return [code(check), code(CHECKS[check].evidence), CHECKS[check].text, controls.join(", ")];
	});
	return table(["Check", "Evidence", "Passes when", "Controls"], rows);
}

export const REFERENCE_PAGES: Readonly<Record<string, Parts>> = {
	"SECURITY.md": { trusted: trustedTable },
	"docs/reference/alert-rules.md": { rules: alertTable, "Prometheus rules": prometheusRuleTable },
	"docs/reference/cli.md": { options: globalOptions, commands: commandSections },
	"docs/reference/compliance-checks.md": { checks: checkTable },
	"docs/reference/configuration.md": { keys: configurationSections },
	"docs/reference/disclosures.md": {
		jobs: () => table(["Jobs", "Technique", "Exact", "Differentially private", "Status"], jobRows()),
		items: () => table(["Technique", "Item", "Revealed", "To", "Assumptions"], itemRows()),
	},
	"docs/reference/error-codes.md": { codes: errorSections },
	"docs/reference/experimental.md": { experimental: experimentalTable, stable: stableTable },
	"docs/reference/federation-rules.md": { rules: keysOf(rulesFileSchema) },
	"docs/reference/file-keys.md": {
		schema: keysOf(registeredSchemaShape),
		mapping: keysOf(columnMappingShape),
		release: keysOf(queryReleaseSchema),
		tuning: keysOf(tuningSchema),
	},
	"docs/reference/metrics.md": { metrics: metricTable },
	"docs/reference/planted-mistakes.md": MISTAKE_TABLES,
	"docs/reference/protocol/messages.md": { messages: messageSections },
	"docs/reference/protocol/tests.md": { tests: () => requirementTable(ROOT) },
	...RPC_PAGES,
	...JAVASCRIPT_PAGES,
	...jobs.parts,
};

/** Returns the text of one of the {@link REFERENCE_PAGES}. A new technique's page need not exist yet. */
export function readPage(file: string): string {
	return jobs.pages.get(file) ?? readFileSync(join(ROOT, file), "utf8");
}

/**
 * Returns a page with its generated parts and status cells replaced.
 * @throws Error if a marker is missing
 */
export function regenerated(page: string, parts: Parts): string {
	let result = withStatusCells(page);
	for (const [name, generate] of Object.entries(parts)) {
		const [begin, end] = markers(name);
		const from = result.indexOf(begin);
		const to = result.indexOf(end);
		if (from < 0 || to < from) throw new Error(`The page lacks the markers ${begin} ... ${end}.`);
		result = `${result.slice(0, from)}${begin}\n\n${generate()}\n\n${result.slice(to)}`;
	}
	return result;
}
