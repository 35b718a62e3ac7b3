/**
 * Scans an SBOM with Grype (https://github.com/anchore/grype), and checks that the scan was complete. Grype itself
 * reports "no vulnerabilities" for components that it skipped.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import type { SbomContent, SbomEntry } from "./sbom.ts";

const TIMEOUT_MS = 900_000;

export interface Finding {
	readonly advisory: string;
	readonly severity: string;
	readonly purl: string;
}

export interface Scan {
	/** The number of components, all of which Grype has read. */
	readonly components: number;
	/** The package URLs of those that it cannot compare with an advisory. */
	readonly unmatchable: readonly string[];
	readonly findings: readonly Finding[];
}

interface GrypeReport {
	readonly matches: { vulnerability: { id: string; severity: string }; artifact: { purl: string } }[];
}

export function readComponents(sbomFile: string): readonly SbomEntry[] {
	const { components = [] }: Partial<SbomContent> = JSON.parse(readFileSync(sbomFile, "utf8"));
	if (components.length === 0) throw new Error(`${sbomFile} lists no components.`);
	return components;
}

/**
 * Grype finds an npm package by its name, and any other library by its CPE. For an npm package without a version, it
 * reports every advisory of that name.
 */
export function isMatchable({ purl, cpe, version }: SbomEntry): boolean {
	return version !== undefined && (purl.startsWith("pkg:npm/") || cpe !== undefined);
}

/**
 * @param settings Grype's environment variables
 * @throws Error with Grype's message if it fails
 */
export async function runGrype(args: readonly string[], settings: NodeJS.ProcessEnv): Promise<void> {
	const env = { ...process.env, GRYPE_CHECK_FOR_APP_UPDATE: "false", ...settings };
	await promisify(execFile)("grype", args, { env, timeout: TIMEOUT_MS });
}

/** @throws Error if Grype fails, for example without a current database, or if it leaves out a component */
export async function scanSbom(sbomFile: string, settings: NodeJS.ProcessEnv = {}): Promise<Scan> {
	const components = readComponents(sbomFile);
	const folder = mkdtempSync(join(tmpdir(), "althing-scan-"));
	try {
		const [report, inventory] = [join(folder, "report.json"), join(folder, "inventory.json")];
		const outputs = ["--output", `json=${report}`, "--output", `cyclonedx-json=${inventory}`];
		await runGrype([`sbom:${resolve(sbomFile)}`, ...outputs], settings);

		const read = new Set(readComponents(inventory).map(({ purl }) => purl));
		const skipped = components.filter(({ purl }) => !read.has(purl)).map(({ name }) => name);
		if (skipped.length > 0) throw new Error(`Grype did not read ${skipped.join(", ")}.`);

		const { matches }: GrypeReport = JSON.parse(readFileSync(report, "utf8"));
		return {
			components: components.length,
			unmatchable: components.filter((one) => !isMatchable(one)).map(({ purl }) => purl),
			findings: matches.map(({ vulnerability: { id, severity }, artifact: { purl } }) => ({
				advisory: id,
				severity,
				purl,
			})),
		};
	} finally {
		rmSync(folder, { recursive: true });
	}
}
