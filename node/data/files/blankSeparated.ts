/**
 * Converts whitespace-separated text, as written by R's write.table and NumPy's savetxt, to tab-separated
 * text.
 */

const [TAB, LINE_FEED, CARRIAGE_RETURN, SPACE, QUOTE, BACKSLASH] = [9, 10, 13, 32, 34, 92];

/** Rewrites runs of blanks as one tab, because DuckDB treats every single blank as a separator. */
export class BlanksToTabs {
	#isQuoted = false;
	/** The previous byte closed a quote, or was a backslash within one. */
	#previous: "quote" | "backslash" | undefined;
	#position: "line-start" | "cell" | "gap" = "line-start";

	/** @param chunk text in an ASCII-compatible encoding */
	convert(chunk: Uint8Array): Buffer {
		// A tab or a backslash may be left over from the previous chunk.
		const out = Buffer.allocUnsafe(chunk.length + 1);
		let length = 0;
		for (const byte of chunk) {
			const previous = this.#previous;
			this.#previous = undefined;
			if (previous === "backslash") {
				// R escapes a quote as \", the engine as "".
				out[length++] = byte === QUOTE ? QUOTE : BACKSLASH;
				out[length++] = byte;
			} else if (this.#isQuoted) {
				if (byte === BACKSLASH) this.#previous = "backslash";
				else out[length++] = byte;
				if (byte === QUOTE) [this.#isQuoted, this.#previous] = [false, "quote"];
			} else if (byte === SPACE || byte === TAB) {
				if (this.#position === "cell") this.#position = "gap";
			} else {
				if (this.#startsCell(byte, previous === "quote")) out[length++] = TAB;
				out[length++] = byte;
			}
		}
		return out.subarray(0, length);
	}

	/**
	 * Consumes a non-blank byte outside quotes.
	 * @returns whether a separator precedes it
	 */
	#startsCell(byte: number, isAfterQuote: boolean): boolean {
		const position = this.#position;
		const endsLine = byte === LINE_FEED || byte === CARRIAGE_RETURN;
		this.#isQuoted = byte === QUOTE && (position !== "cell" || isAfterQuote);
		this.#position = endsLine ? "line-start" : "cell";
		return position === "gap" && !endsLine;
	}
}

export function withTabs(sample: string): string {
	return new BlanksToTabs().convert(Buffer.from(sample)).toString();
}
