/**
 * Users can still read the numbers, tables, warnings, exports and predictions of each released store. Words may change:
 * `node scripts/presentation.ts diff STORE` prints those that did.
 */
import { createPublicKey, verify } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ModelDetail } from "../../node/api/jobs/models.ts";
import { hideRecordedValues } from "./hiddenValues.ts";
import type { ReleasedOrganizations } from "./organizations.ts";
import { collectReadings, type Readings } from "./presentation/collect.ts";
import { runCommand } from "./presentation/commandLine.ts";
import { listLosses } from "./presentation/facts.ts";
import { openStore, readRecording, STORES } from "./presentation/recording.ts";

const TEST_MS = 300_000;

/** The table of a baseline hazard has gained a first column with its linear predictor. */
function omitCentres(readings: Readings): Readings {
	const centres = new Set<string>();
	const withoutColumn = JSON.parse(JSON.stringify(readings), (_, value) => {
		if (value?.columns?.[0] !== "Linear predictor") return value;
		for (const [centre] of value.rows) centres.add(centre);
		return { ...value, rows: value.rows.map((row: string[]) => row.slice(1)) };
	});
	const omitCells = (html: string) =>
		html.replace(/(<tr[^>]*>)\s*<t[hd][^>]*>([^<]*)<\/t[hd]>/g, (row, start, cell) =>
			centres.has(cell) ? start : row,
		);
	return Object.fromEntries(
		Object.entries(withoutColumn).map(([name, one]) => [
			name,
			typeof one === "string" ? omitCells(one) : one,
		]),
	);
}

it("a reworded reading loses nothing, but a changed cell or a missing notice does", () => {
	const show = (cell: string, notices: string[]) => ({ "north job.show 1": { rows: [[cell]], notices } });
	const recorded = show("12 (4.0 percent)", ["Counts are small."]);

	expect(listLosses(recorded, show("12 (4.0%)", ["Few records.", "Run it again."]))).toEqual([]);
	expect(listLosses(recorded, show("<5", []))).toEqual([
		"north job.show 1 .rows[0][0]: was 12 4.0, is 5",
		"north job.show 1 .notices[0]: was exists, is undefined",
	]);
});

it("the notice of an earlier version does not stand in for a lost one", () => {
	const message = "Run it again.";
	const upgraded = { notices: [message], codedNotices: [{ code: "job.earlier_version", message }] };

	expect(listLosses({ job: { notices: ["Counts are small."] } }, { job: upgraded })).toHaveLength(1);
});

describe.each(STORES)("the stores of %s", { timeout: TEST_MS }, (store) => {
	const { readings: recorded, evidence } = readRecording(store);
	let organizations: ReleasedOrganizations;
	let current: Readings;

	beforeAll(async () => {
		organizations = await openStore(store);
		current = await collectReadings(organizations);
	}, TEST_MS);

	afterAll(() => organizations?.end());

	it("show the recorded data", () => {
		// The statements of exact jobs have gained this item, which moves the later ones.
		const comparable = JSON.parse(JSON.stringify(current), (key, value) =>
			key === "items" ? value.filter(({ id }: { id?: string }) => id !== "flagged_job") : value,
		);
		expect(listLosses(hideRecordedValues(recorded), omitCentres(comparable))).toEqual([]);
	});

	const signed = Object.keys(recorded).filter((name) => (recorded[name] as ModelDetail).signature);
	if (signed.length > 0)
		it("have signatures that verify, for the models that they export", () => {
			for (const name of signed) {
				const { statement, signature, publicKey } = (current[name] as ModelDetail).signature!;
				const x = Buffer.from(publicKey, "hex").toString("base64url");
				const key = createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
				expect(verify(null, Buffer.from(statement), key, Buffer.from(signature, "hex")), name).toBe(true);
				expect(statement).toBe((recorded[name] as ModelDetail).signature!.statement);
			}
		});

	if (evidence !== undefined)
		it("have a recorded compliance report that verifies against its log", async () => {
			for (const [name, base64] of Object.entries(evidence))
				await writeFile(organizations.path(name), base64, "base64");
			// The node was alone, so no witness could cosign the checkpoint that includes the report.
			const trusted = Buffer.from(evidence["policy.txt"]!, "base64").toString();
			await writeFile(organizations.path("policy.txt"), trusted.replace(/^quorum .*$/m, "quorum none"));
			const files = [organizations.path("report.html"), organizations.path("log.bundle")];
			const policy = ["--policy", organizations.path("policy.txt")];

			const verdict = await runCommand(["--json", "compliance", "verify", ...files, ...policy]);
			expect(JSON.parse(verdict)).toMatchObject({ holds: true });
		});
});
