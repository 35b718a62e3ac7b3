/** A bundle: the code that travels with a job. It holds only text that a reviewer reads as Python does. */
import { createHash } from "node:crypto";
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { type BundleFile, bundleFile } from "../api/jobs/trainers.ts";
import { codeHashOf } from "./codeFolder.ts";
import { MANIFEST, readManifest } from "./manifest.ts";

export const MAX_BUNDLE_BYTES = 512 * 1024;
export const MAX_BUNDLE_FILES = 256;
const MAX_PATH_LENGTH = 200;
const MAX_ENCODED_BYTES = MAX_BUNDLE_BYTES + MAX_BUNDLE_FILES * (MAX_PATH_LENGTH + 32);

/** One part of a path. ASCII has no look-alikes and one normal form, and no part is `.`, `..` or hidden. */
const PART = /^\w([\w.-]*\w)?$/;
/** What Python imports without its source. */
const COMPILED = /\.(py[cod]|so|dll|dylib|zip|egg|whl)$|(^|\/)__pycache__(\/|$)/i;
/** PEP 263. Under an encoding such as UTF-7, a comment can hide a statement. */
const ENCODING = /^\ufeff?[ \t\f]*#.*?coding[:=][ \t]*([-\w.]+)/s;
export const SCRIPT = "train.py";
const FLOWER_SCRIPTS = ["client.py", "server.py"];

export interface Bundle {
	/** The hash of the files, which is that of a trainer's folder with the same files. */
	readonly code: string;
	/** Sorted by path. */
	readonly files: readonly BundleFile[];
}

/** @throws AlthingError `trainer.bad_bundle` */
export function bundleOf(given: readonly BundleFile[]): Bundle {
	requireRoom(
		given.length,
		given.reduce((sum, { text }) => sum + Buffer.byteLength(text), 0),
	);
	const files = given.map(({ path, text }) => ({ path, text })).sort((a, b) => (a.path < b.path ? -1 : 1));
	requireDistinctPaths(files);
	for (const file of files) requireReadable(file);
	kindOf({ files });

	const hashes = files.map(
		({ path, text }) => [path, createHash("sha256").update(text).digest("hex")] as const,
	);
	return { code: codeHashOf(hashes), files };
}

/**
 * Returns how a bundle is started.
 * @throws AlthingError `trainer.bad_bundle` if there is nothing to start
 */
export function kindOf({ files }: Pick<Bundle, "files">): "script" | "flower" | "flare" {
	// Only a file that asks for FLARE is parsed, so that no other can keep a stored bundle from opening.
	const namesFlare = files.some(({ path, text }) => path === MANIFEST && /\bflare["']?\s*:/.test(text));
	const script = namesFlare ? readManifest({ files }).flare?.script : undefined;
	if (script !== undefined) {
		if (files.some(({ path }) => path === script)) return "flare";
		throw badBundle(`its ${MANIFEST} names ${script}, which is not among its files. Correct flare.script`);
	}
	const pair = files.filter(({ path }) => FLOWER_SCRIPTS.includes(path));
	const isPair = pair.length === FLOWER_SCRIPTS.length && pair.some(({ text }) => /\bflwr\b/.test(text));
	// Flower projects often have a helper of that name, which could not attach without the SDK.
	const isHelper = isPair && !files.some(({ text }) => text.includes("althing_node"));
	if (files.some(({ path }) => path === SCRIPT) && !isHelper) return "script";
	if (isPair) return "flower";
	if (files.some(({ path, text }) => path === "pyproject.toml" && text.includes("[tool.flwr.app")))
		return "flower";
	throw badBundle(
		`it has no ${SCRIPT} and is not a Flower app (which has a pyproject.toml, or ${FLOWER_SCRIPTS.join(" and ")}). Rename the script that the nodes should run to ${SCRIPT}, or specify a FLARE script in ${MANIFEST}`,
	);
}

export function encodeBundle({ files }: Bundle): Uint8Array {
	return encodeCanonical(files as never);
}

/**
 * Reads a bundle from another member or from the store.
 * @param code the hash that it must have
 * @throws AlthingError `trainer.bad_bundle`, or as `decodeCanonical`
 */
export function decodeBundle(bytes: Uint8Array, code: string): Bundle {
	const files = z.array(bundleFile).safeParse(decodeCanonical(bytes, MAX_ENCODED_BYTES));
	if (!files.success) throw badBundle("it is not a list of files");
	const bundle = bundleOf(files.data);
	if (bundle.code !== code) throw badBundle("its hash does not match the hash in the job");
	return bundle;
}

/** @throws AlthingError `trainer.bad_bundle` */
export function requireRoom(files: number, sizeBytes: number): void {
	const advice = "Keep data, weights and environments out of the folder";
	if (files > MAX_BUNDLE_FILES) throw badBundle(`it has more than ${MAX_BUNDLE_FILES} files. ${advice}`);
	if (sizeBytes > MAX_BUNDLE_BYTES)
		throw badBundle(`it is larger than ${MAX_BUNDLE_BYTES / 1024} KiB. ${advice}`);
}

/** Requires paths that stay in the bundle, and that every file system keeps apart. */
function requireDistinctPaths(files: readonly BundleFile[]): void {
	// By lower-case path. A folder's spelling ends with a slash.
	const spellings = new Map<string, string>();
	for (const { path } of files) {
		const parts = path.split("/");
		if (path.length > MAX_PATH_LENGTH || !parts.every((part) => PART.test(part)))
			throw badBundle(
				`the path "${visibleText(path.slice(0, MAX_PATH_LENGTH)).replaceAll("\n", "<U+000A>")}" is not allowed. Use a relative path of at most ${MAX_PATH_LENGTH} ASCII letters, digits and underscores, with dots and hyphens only inside a name`,
			);

		for (let depth = 1; depth <= parts.length; depth++) {
			const prefix = parts.slice(0, depth).join("/");
			const spelling = depth < parts.length ? `${prefix}/` : prefix;
			const known = spellings.get(prefix.toLowerCase());
			if (known !== undefined && (known !== spelling || depth === parts.length))
				throw badBundle(`${known} and ${spelling} collide. Rename one of them`);
			spellings.set(prefix.toLowerCase(), spelling);
		}
	}
}

function requireReadable({ path, text }: BundleFile): void {
	if (COMPILED.test(path))
		throw badBundle(`${path} is compiled or packed, so nobody can review it. Send its source`);
	if (text.includes("\0") || !text.isWellFormed()) throw notText(path);
	// Python ends a comment there, and a reviewer would not.
	if (/\r(?!\n)/.test(text))
		throw badBundle(`${path} has a carriage return without a line feed. Convert its line endings`);
	const encodings = text.split("\n", 2).flatMap((line) => ENCODING.exec(line)?.[1] ?? []);
	if (encodings.some((name) => !/^utf-?8$/i.test(name)))
		throw badBundle(`${path} declares an encoding other than UTF-8. Remove the declaration`);
}

/** Writes each character that is invisible, or that controls a terminal or the text's direction, as `<U+202E>`. */
export function visibleText(text: string): string {
	return text.replace(/(?![\t\n ])[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu, (character) => {
		return `<U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}>`;
	});
}

export function notText(path: string): AlthingError {
	return badBundle(`${path} is not UTF-8 text, so nobody can review it. Remove it from the folder`);
}

export function badBundle(why: string): AlthingError {
	return new AlthingError("trainer.bad_bundle", `The code cannot be sent with a job: ${why}.`);
}
