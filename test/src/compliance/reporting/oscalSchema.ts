import { readFileSync } from "node:fs";
import { Ajv } from "ajv";
import formats from "ajv-formats";

const schema = new URL("../../../vectors/nist-oscal/oscal_assessment-results_schema.json", import.meta.url);
const ajv = new Ajv({ strict: false, allErrors: true });
formats.default(ajv);
const validate = ajv.compile(JSON.parse(readFileSync(schema, "utf8")));

/** What NIST's schema has against a document. */
export function oscalErrors(document: unknown): string[] {
	validate(document);
	return (validate.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`);
}
