/** Writes an inventory as a CycloneDX 1.6 document (https://cyclonedx.org/docs/1.6/json/). */
import type { Component } from "./component.ts";
import type { Inventory } from "./inventory.ts";

export const SBOM_FILE = "dist/sbom.cdx.json";

/** The document has no time or serial number, so the same sources give the same bytes. */
export function sbomText({ product, components }: Inventory): string {
	const { name, version, purl, license } = product;
	const document = {
		$schema: "http://cyclonedx.org/schema/bom-1.6.schema.json",
		bomFormat: "CycloneDX",
		specVersion: "1.6",
		version: 1,
		metadata: {
			lifecycles: [{ phase: "build" }],
			component: { type: "application", "bom-ref": purl, name, version, purl, licenses: licenses(license) },
		},
		components: components.map(entry),
		dependencies: [product, ...components].map(({ purl, dependsOn }) => ({ ref: purl, dependsOn })),
	};
	return `${JSON.stringify(document, undefined, "\t")}\n`;
}

function licenses(license: string) {
	return [license.includes(" ") ? { expression: license } : { license: { id: license } }];
}

function entry({ name, version, purl, cpe, license, delivery, isOptional, sha512, files = [] }: Component) {
	const parts = files.map(({ path, sha256 }) => ({
		type: "file",
		name: path,
		hashes: [{ alg: "SHA-256", content: sha256 }],
	}));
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
