/** The record from which the SBOM and the third-party notices are written. */

/**
 * How a component reaches an installation: inside `dist/`, as a package that npm installs, or compiled into
 * another component.
 */
export type Delivery = "bundled" | "installed" | "embedded";

export interface CopiedFile {
	/** Relative to the package's folder. */
	readonly path: string;
	readonly sha256: string;
}

export interface Component {
	/** The package URL, which also identifies the component in `dependsOn`. */
	readonly purl: string;
	readonly name: string;
	/** Absent if the package that embeds the library does not state its version. */
	readonly version?: string;
	/** The name under which the National Vulnerability Database lists a native library. */
	readonly cpe?: string;
	readonly delivery: Delivery;
	/** Whether npm installs it only on some platforms. */
	readonly isOptional?: boolean;
	/** An SPDX expression. */
	readonly license: string;
	/** License texts and attribution notices. */
	readonly texts: readonly string[];
	/** The hex SHA-512 of its tarball in the npm registry. */
	readonly sha512?: string;
	readonly files?: readonly CopiedFile[];
	readonly dependsOn: readonly string[];
}

export function npmPurl(name: string, version: string): string {
	return `pkg:npm/${name.replace("@", "%40")}@${encodeURIComponent(version)}`;
}

/**
 * Returns a CPE 2.3 name.
 * @param product the vendor and product. The default matches a product of the library's name from any vendor.
 */
export function formatCpe(name: string, version: string, product = `*:${name}`): string {
	return `cpe:2.3:a:${product}:${version}:*:*:*:*:*:*:*`;
}
