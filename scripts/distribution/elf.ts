/**
 * Reads what a native file needs from the system. The layouts are those of elf(5) and, for symbol versions, of the
 * Linux Standard Base.
 */

export interface ElfNeeds {
	/** `e_machine`. */
	readonly machine: number;
	/** The names of shared libraries, such as `libc.so.6`. */
	readonly libraries: readonly string[];
	/** Symbol versions, such as `GLIBC_2.28`. */
	readonly versions: readonly string[];
}

interface Section {
	readonly type: number;
	readonly content: Buffer;
	/** The index of its string table. */
	readonly link: number;
	readonly info: number;
}

const MAGIC = Buffer.from("\x7fELF", "latin1");
const SHT_DYNAMIC = 6;
const SHT_GNU_VERNEED = 0x6ffffffe;
const DT_NEEDED = 1n;

export function isElf(bytes: Buffer): boolean {
	return bytes.subarray(0, MAGIC.length).equals(MAGIC);
}

/** @throws Error unless the file is 64-bit little-endian ELF with a dynamic section */
export function readElfNeeds(bytes: Buffer): ElfNeeds {
	if (!isElf(bytes) || bytes[4] !== 2 || bytes[5] !== 1)
		throw new Error("It is not a 64-bit little-endian ELF file.");
	const sections = readSections(bytes);
	const dynamic = sections.find(({ type }) => type === SHT_DYNAMIC);
	if (dynamic === undefined) throw new Error("It has no dynamic section, so its needs cannot be read.");
	const versions = sections.find(({ type }) => type === SHT_GNU_VERNEED);
	return {
		machine: bytes.readUInt16LE(18),
		libraries: readLibraries(dynamic, sections[dynamic.link]!),
		versions: versions === undefined ? [] : readVersions(versions, sections[versions.link]!),
	};
}

function readSections(bytes: Buffer): Section[] {
	const tableOffset = Number(bytes.readBigUInt64LE(40));
	return Array.from({ length: bytes.readUInt16LE(60) }, (_, index) => {
		const header = bytes.subarray(tableOffset + index * bytes.readUInt16LE(58));
		const offset = Number(header.readBigUInt64LE(24));
		return {
			type: header.readUInt32LE(4),
			content: bytes.subarray(offset, offset + Number(header.readBigUInt64LE(32))),
			link: header.readUInt32LE(40),
			info: header.readUInt32LE(44),
		};
	});
}

function readString({ content }: Section, offset: number): string {
	return content.toString("latin1", offset, content.indexOf(0, offset));
}

function readLibraries({ content }: Section, strings: Section): string[] {
	const libraries = [];
	for (let offset = 0; offset < content.length; offset += 16)
		if (content.readBigUInt64LE(offset) === DT_NEEDED)
			libraries.push(readString(strings, Number(content.readBigUInt64LE(offset + 8))));
	return libraries;
}

/** The section is a linked list of libraries (`Elf64_Verneed`), each with a linked list of versions (`Elf64_Vernaux`). */
function readVersions({ content, info }: Section, strings: Section): string[] {
	const versions = [];
	let library = content;
	for (let librariesLeft = info; librariesLeft > 0; librariesLeft--) {
		let version = library.subarray(library.readUInt32LE(8));
		for (let versionsLeft = library.readUInt16LE(2); versionsLeft > 0; versionsLeft--) {
			versions.push(readString(strings, version.readUInt32LE(8)));
			version = version.subarray(version.readUInt32LE(12));
		}
		library = library.subarray(library.readUInt32LE(12));
	}
	return versions;
}
