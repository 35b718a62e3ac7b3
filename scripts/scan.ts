/**
 * Scans an SBOM for known vulnerabilities. Grype downloads its database unless GRYPE_DB_AUTO_UPDATE is false. The exit
 * code is 2 for a finding of medium, higher or unknown severity, and 1 if the scan did not complete.
 *
 * Usage: `npm run scan -- [SBOM]`. The default is the SBOM of the last build.
 */
import { SBOM_FILE } from "./package/sbom.ts";
import { scanSbom } from "./package/scan.ts";

const TOLERATED = ["Negligible", "Low"];

try {
	const { components, unmatchable, findings } = await scanSbom(process.argv[2] ?? SBOM_FILE);
	for (const { severity, advisory, purl } of findings) console.log(`${severity}\t${advisory}\t${purl}`);
	for (const purl of unmatchable) console.log(`Not compared, because it has no version or no CPE: ${purl}`);
	const compared = components - unmatchable.length;
	console.log(`Read ${components} components and compared ${compared}. Findings: ${findings.length}.`);
	if (findings.some(({ severity }) => !TOLERATED.includes(severity))) process.exitCode = 2;
} catch (error) {
	console.error(`${(error as Error).message.trim()}\nThe scan did not complete.`);
	process.exitCode = 1;
}
