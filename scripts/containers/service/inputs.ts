/** The files that the trial's server finds in its inputs folder. */
import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { bytesOf, DICOM } from "#test/node/encoders/fixtures.ts";
import { IMAGE_MODEL } from "#test/node/encoders/tinyEncoders.ts";
import { run } from "../programs.ts";

const TEST = join(import.meta.dirname, "../../../test");
export const COMPRESSIONS = ["in RLE", "in JPEG-LS", "in lossless JPEG", "in JPEG 2000, in fragments"];
export const STATISTICS_FILES = ["ward.sav", "ward.zsav", "ward.dta", "ward.sas7bdat", "ward.xpt"];
const COPIED = {
	"table.csv": "node/data/sameTable/plain.csv",
	"table.xlsx": "node/data/sameTable/table.xlsx",
	"table.parquet": "node/data/sameTable/table.parquet",
	...Object.fromEntries(
		[...STATISTICS_FILES, "ward.sas7bcat"].map((name) => [name, `node/data/statistics/fixtures/${name}`]),
	),
	"organizations.tar.gz": "released/d6ae07fd/organizations.tar.gz",
};

export async function writeInputs(folder: string): Promise<void> {
	await mkdir(folder, { recursive: true });
	for (const [name, source] of Object.entries(COPIED)) await cp(join(TEST, source), join(folder, name));
	await cp(join(import.meta.dirname, "althing-0.4.0.service"), join(folder, "althing-0.4.0.service"));

	const crashes = gunzipSync(await readFile(join(TEST, "journeys/tables/nassCDS.csv.gz"))).toString();
	const files: Record<string, string | Buffer> = {
		// The manual's example names a table of patients.
		"patients.csv": crashes.replace(/\bdead\b/, "readmitted"),
		"table.jsonl": Array.from({ length: 50 }, (_, row) => `{"age": ${20 + row}}\n`).join(""),
	};
	for (const [name, bytes] of Object.entries(IMAGE_MODEL)) files[`encoder/${name}`] = bytes;
	for (const [index, name] of COMPRESSIONS.entries())
		files[`scans/${index % 2 === 0 ? "normal" : "pneumonia"}/${index}.dcm`] = bytesOf(DICOM.read[name]!.file);
	for (const [name, content] of Object.entries(files)) {
		await mkdir(dirname(join(folder, name)), { recursive: true });
		await writeFile(join(folder, name), content);
	}

	const subject = ["-subj", "/CN=relay.example.org", "-addext", "subjectAltName=DNS:relay.example.org"];
	const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "privkey.pem"];
	await run("openssl", ["req", "-x509", ...subject, ...key, "-out", "fullchain.pem"], folder);
}
