/**
 * Serves the dashboard's four static files with their security headers. The files contain nothing about this
 * node.
 */

import { execFile } from "node:child_process";
import { mkdtemp, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { AlthingError } from "#crypto/error.ts";
import type { Reply } from "../../api/http/reply.ts";
import { removing } from "../../files.ts";

const MEDIA_TYPES = {
	"index.html": "text/html; charset=utf-8",
	"app.js": "text/javascript; charset=utf-8",
	"app.css": "text/css; charset=utf-8",
	"icon.svg": "image/svg+xml",
};

const HEADERS = {
	"content-security-policy": [
		"default-src 'none'",
		"script-src 'self'",
		"style-src 'self'",
		"img-src 'self'",
		"connect-src 'self'",
		"base-uri 'none'",
		"form-action 'none'",
		"frame-ancestors 'none'",
		// Trusted Types prevent any string, including a peer's text, from becoming markup or code.
		"require-trusted-types-for 'script'",
		"trusted-types 'none'",
	].join("; "),
	"cross-origin-opener-policy": "same-origin",
	"cross-origin-resource-policy": "same-origin",
	"referrer-policy": "same-origin",
	"x-content-type-options": "nosniff",
	"cache-control": "no-store",
	vary: "accept-encoding",
};

/** Returns the response for a file, or undefined if there is no such file. */
export type Assets = (name: string, acceptEncoding: string) => Reply | undefined;

/** @throws AlthingError `dashboard.unavailable` */
export async function loadAssets(): Promise<Assets> {
	try {
		const isCheckout = import.meta.filename.endsWith(".ts");
		return await (isCheckout ? buildAssets() : readAssets(join(import.meta.dirname, "dashboard")));
	} catch (cause) {
		const message = "The dashboard's files cannot be loaded. Check the node's log, and reinstall Althing.";
		throw new AlthingError("dashboard.unavailable", message, {}, { cause });
	}
}

/**
 * Builds the files in a source checkout. The bundler runs in a child process, so its memory is freed
 * afterward.
 */
async function buildAssets(): Promise<Assets> {
	const directory = await mkdtemp(join(tmpdir(), "althing-dashboard-"));
	await using _removal = removing(directory);
	const script = join(import.meta.dirname, "../../../scripts/web.ts");
	// The bundler needs none of the node's environment, which may hold a proxy's login.
	await promisify(execFile)(process.execPath, [script, directory], { env: { PATH: process.env.PATH } });
	return await readAssets(directory);
}

async function readAssets(directory: string): Promise<Assets> {
	const read = Object.entries(MEDIA_TYPES).map(async ([name, mediaType]) => {
		const plain = await readFile(join(directory, name));
		return [name, { mediaType, plain, compressed: await promisify(gzip)(plain, { level: 9 }) }] as const;
	});
	const files = new Map(await Promise.all(read));
	return (name, acceptEncoding) => {
		const file = files.get(name);
		if (file === undefined) return undefined;
		const headers = { ...HEADERS, "content-type": file.mediaType };
		return /\bgzip\b(?!\s*;\s*q=0(?!\.0*[1-9]))/.test(acceptEncoding)
			? { headers: { ...headers, "content-encoding": "gzip" }, body: file.compressed }
			: { headers, body: file.plain };
	};
}
