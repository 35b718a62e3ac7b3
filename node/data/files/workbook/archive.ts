/** The ZIP archive of an Excel workbook: its XML parts, streamed, checksummed and bounded. */
import { crc32 } from "node:zlib";
import { SaxesParser } from "saxes";
import yauzl, { type Entry, type ZipFile } from "yauzl";
import { AlthingError } from "#crypto/error.ts";
import { unreadable } from "../fileKind.ts";
import { MAX_LINE_BYTES, pastLimit } from "../limits.ts";

/** Sheets compress 10 to 30 times, a ZIP bomb 1,000 times. */
const MAX_COMPRESSION_RATIO = 200;
/** Parts below this size are exempt from the ratio limit. */
export const RATIO_FROM_BYTES = 2 ** 24;
/** The size limit of a part that stays in memory, such as the shared strings. */
const MAX_HELD_BYTES = 2 ** 28;
const MAX_XML_DEPTH = 100;

/** Receives XML events. Names have no namespace prefix. */
export interface XmlVisitor {
	open?(name: string, attributes: Readonly<Record<string, string>>): void;
	text?(text: string): void;
	close?(name: string): void;
}

export class Archive {
	readonly path: string;
	readonly #zip: ZipFile;
	/** The entries, keyed by lowercase name because part names are case-insensitive (ECMA-376, part 2). */
	readonly #entries = new Map<string, Entry>();

	private constructor(path: string, zip: ZipFile) {
		this.path = path;
		this.#zip = zip;
	}

	/**
	 * Opens an archive, which the caller must close.
	 * @throws AlthingError `data.unreadable`
	 */
	static async open(path: string): Promise<Archive> {
		const zip = await yauzl.openPromise(path, { autoClose: false }).catch(() => {
			throw damaged(path);
		});
		const archive = new Archive(path, zip);
		try {
			for await (const entry of zip.eachEntry()) archive.#entries.set(entry.fileName.toLowerCase(), entry);
		} catch {
			zip.close();
			throw damaged(path);
		}
		return archive;
	}

	has(part: string): boolean {
		return this.#entries.has(part.toLowerCase());
	}

	/** Visits a whole part whose content the caller keeps in memory. @throws AlthingError as {@link stream} */
	async read(part: string, visitor: XmlVisitor): Promise<void> {
		if (this.#entry(part).uncompressedSize > MAX_HELD_BYTES)
			throw pastLimit(
				this.path,
				`its strings or styles unpack to more than the limit of ${MAX_HELD_BYTES / 2 ** 20} MiB. Save the sheet as CSV`,
				{ limit: MAX_HELD_BYTES },
			);
		for await (const _ of this.stream(part, visitor));
	}

	/**
	 * Visits a part, and yields after each chunk of it.
	 * @throws AlthingError `data.unreadable`, `data.past_limit`, and those of the visitor
	 */
	async *stream(part: string, visitor: XmlVisitor): AsyncGenerator<void> {
		const entry = this.#entry(part);
		const write = this.#parser(visitor);
		const decoder = new TextDecoder("utf-8", { fatal: true });
		let checksum = 0;
		try {
			// yauzl ends the stream with an error if it is longer than the directory says.
			for await (const chunk of await this.#zip.openReadStreamPromise(entry)) {
				checksum = crc32(chunk, checksum);
				write(decoder.decode(chunk, { stream: true }));
				yield;
			}
			write(null);
		} catch (error) {
			// The parser's errors may quote a cell.
			throw error instanceof AlthingError ? error : damaged(this.path);
		}
		if (checksum !== entry.crc32) throw damaged(this.path);
	}

	close(): void {
		this.#zip.close();
	}

	#entry(part: string): Entry {
		const entry = this.#entries.get(part.toLowerCase());
		if (entry === undefined) throw damaged(this.path);
		if (entry.uncompressedSize > Math.max(RATIO_FROM_BYTES, MAX_COMPRESSION_RATIO * entry.compressedSize))
			throw pastLimit(
				this.path,
				`a part of it is compressed more than the limit of ${MAX_COMPRESSION_RATIO} to 1, as in a ZIP bomb. If you trust the workbook, save the sheet as CSV`,
				{ limit: MAX_COMPRESSION_RATIO },
			);
		return entry;
	}

	/** @returns a function that accepts the XML in chunks, followed by null */
	#parser(visitor: XmlVisitor): (text: string | null) => void {
		const parser = new SaxesParser();
		const local = (name: string) => name.slice(name.indexOf(":") + 1);
		let depth = 0;
		let lengthSinceTag = 0;
		parser.on("opentag", ({ name, attributes }) => {
			if (++depth > MAX_XML_DEPTH)
				throw pastLimit(this.path, `its XML is nested deeper than the limit of ${MAX_XML_DEPTH} levels`, {
					limit: MAX_XML_DEPTH,
				});
			lengthSinceTag = 0;
			visitor.open?.(local(name), attributes);
		});
		parser.on("closetag", ({ name }) => {
			depth--;
			visitor.close?.(local(name));
		});
		parser.on("text", (text) => visitor.text?.(text));
		parser.on("cdata", (text) => visitor.text?.(text));
		return (text) => {
			if (lengthSinceTag > MAX_LINE_BYTES)
				throw pastLimit(this.path, `a cell is longer than the limit of ${MAX_LINE_BYTES / 2 ** 20} MiB`, {
					limit: MAX_LINE_BYTES,
				});
			lengthSinceTag += text?.length ?? 0;
			parser.write(text);
		};
	}
}

export function damaged(path: string): AlthingError {
	return unreadable(path, "it starts like an Excel workbook or a ZIP archive, but is damaged or cut short");
}
