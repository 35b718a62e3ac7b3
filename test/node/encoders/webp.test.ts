/** Version 0.4.0 shipped `@jsquash/webp`. It stays a development dependency, also because tests build that version. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import decodeAsBefore, { init } from "@jsquash/webp/decode.js";
import { expect, it } from "vitest";
import { readHeader } from "#node/encoders/formats/webp.ts";
import { bytesOf, IMAGES } from "./fixtures.ts";

const EARLIER_DECODER = createRequire(import.meta.url).resolve("@jsquash/webp/codec/dec/webp_dec.wasm");

it.each(["WebP lossy", "WebP lossless, with alpha", "WebP turned"])(
	"decodes the same pixels as version 0.4.0: %s",
	async (name) => {
		const file = bytesOf(IMAGES.read[name]!.file);
		await (init as (module: unknown) => Promise<void>)(new WebAssembly.Module(readFileSync(EARLIER_DECODER)));
		const { width, height, data } = await decodeAsBefore(new Uint8Array(file).buffer);
		expect(await readHeader(file).decode(2)).toEqual({ width, height, data: new Uint8Array(data) });
	},
);
