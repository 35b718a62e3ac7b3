/** Writes an inventory as a CycloneDX 1.6 document (https://cyclonedx.org/docs/1.6/json/). */
import { createHash } from "node:crypto";
import type { Component, CopiedFile } from "./component.ts";
import type { Inventory } from "./inventory.ts";

export const SBOM_FILE = "dist/sbom.cdx.json";

/** The namespace of Althing's serial numbers, a random UUID. */
const NAMESPACE = Buffer.from("391616b1550e46c5abed1439b40ad7da", "hex");

export type SbomEntry = ReturnType<typeof entry>;

export interface SbomContent {
	readonly metadata: object;
	readonly components: readonly SbomEntry[];
	readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[];
}

export function sbomText({ product, components }: Inventory): string {
	const { name, version, purl, license } = product;
	return writeSbom({
		metadata: {
			lifecycles: [{ phase: "build" }],
			component: { type: "application", "bom-ref": purl, name, version, purl, licenses: licenses(license) },
		},
		components: components.map(entry),
		dependencies: [product, ...components].map(({ purl, dependsOn }) => ({ ref: purl, dependsOn })),
	});
}

/** The document has no time, and its serial number is derived from the rest, so the same sources give the same bytes. */
export function writeSbom(content: SbomContent): string {
	const document = {
		$schema: "http://cyclonedx.org/schema/bom-1.6.schema.json",
		bomFormat: "CycloneDX",
		specVersion: "1.6",
		serialNumber: `urn:uuid:${uuidOf(JSON.stringify(content))}`,
		version: 1,
		...content,
	};
	return `${JSON.stringify(document, undefined, "\t")}\n`;
}

/** Returns the name-based UUID of a text (RFC 9562, section 5.5). */
function uuidOf(text: string): string {
	const bytes = createHash("sha1").update(NAMESPACE).update(text).digest();
	bytes[6] = (bytes.readUInt8(6) & 0x0f) | 0x50;
	bytes[8] = (bytes.readUInt8(8) & 0x3f) | 0x80;
	return bytes.toString("hex", 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function licenses(license: string) {
	return [license.includes(" ") ? { expression: license } : { license: { id: license } }];
}

export function describeFile({ path, sha256 }: CopiedFile) {
	return { type: "file", name: path, hashes: [{ alg: "SHA-256", content: sha256 }] };
}

function entry({ name, version, purl, cpe, license, delivery, isOptional, sha512, files = [] }: Component) {
	const parts = files.map(describeFile);
	return {
		type: "library",
		"bom-ref": purl,
		name,
		version,
		scope: isOptional ? "optional" : "required",
		purl,
		cpe,
		licenses: licenses(license),
		hashes: sha512 === undefined ? undefined : [{ alg: "SHA-512", content: sha512 }],
		properties: [{ name: "althing:delivery", value: delivery }],
		components: parts.length > 0 ? parts : undefined,
	};
}
