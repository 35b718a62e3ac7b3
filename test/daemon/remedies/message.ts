/** Takes commands and flags out of an error message, without relying on its English words. */

/** An `althing` command in backticks, or one that ends its line. */
const COMMAND = /`(althing [^`\n]+)`|(?:^ +|: )(althing [^\n]+?)(?: \([a-z_.]+\))?$/gm;

export class Message {
	/** The command line that failed. */
	readonly line: string;
	readonly text: string;

	constructor(line: string, text: string) {
		this.line = line;
		this.text = text;
	}

	/**
	 * Returns the first suggested command that contains `words`, such as "job approve".
	 * @param values what the user types for each placeholder, such as FILE
	 */
	findCommand(words: string, values: Readonly<Record<string, string>> = {}): string {
		const command = [...this.text.matchAll(COMMAND)]
			.map(([, quoted, last]) => (quoted ?? last)!)
			.find((one) => `${one} `.includes(` ${words} `));
		if (command === undefined) throw this.#explainMissing(`a command with "${words}"`);
		return command.replace(/\b[A-Z]{3,}\b/g, (word) => values[word] ?? word);
	}

	/** Returns a flag, key or value, and throws if the message does not name it. */
	find(name: string): string {
		return this.match(new RegExp(`(?<![\\w-])${name.replaceAll(".", "\\.")}(?![\\w-])`));
	}

	/** Returns the first match of a pattern for a flag with its value, a path or another program's command. */
	match(pattern: RegExp): string {
		const [found] = pattern.exec(this.text) ?? [];
		if (found === undefined) throw this.#explainMissing(String(pattern));
		return found;
	}

	/** Returns the failed line with a flag that the message names, in place of any earlier use of that flag. */
	addFlag(flag: string, value = ""): string {
		return `${this.#omit(flag)} ${this.find(flag)} ${value}`;
	}

	/** Returns the failed line without a flag that the message names. */
	removeFlag(flag: string): string {
		return this.#omit(this.find(flag));
	}

	/** Returns the failed line with a name that the message offers, in place of a wrong one. */
	correct(wrong: string, offered: string): string {
		return this.line.replace(wrong, this.find(offered));
	}

	#omit(flag: string): string {
		return this.line.replace(new RegExp(` ${flag}(?: (?!--)\\S+)?(?= |$)`), "");
	}

	#explainMissing(what: string): Error {
		return new Error(`The message of \`${this.line}\` lacks ${what}:\n${this.text}`);
	}
}
