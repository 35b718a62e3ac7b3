/**
 * Decides which modules share a file of the bundle. By default, the bundler writes a file for each set of entries and
 * dynamic imports that need a module. A daemon then loads 700 files, and Node.js resolves 4,000 imports between them.
 */
import { isBuiltin } from "node:module";
import { basename, isAbsolute } from "node:path";
import type { ChunkingContext, CodeSplittingGroup } from "rolldown";
import { followReexports } from "./reexports.ts";

/** Finding, reading and linking a file takes Node.js about as long as loading this much source. */
const FILE_COST_BYTES = 20_000;
/** An awaited module counts as this many others. */
const AWAITED_WEIGHT = 64;
const TOP_LEVEL_AWAIT = /^await /m;

export interface SourceModule {
	readonly sizeBytes: number;
	readonly imports: readonly string[];
	/** Whether loading it has effects, so that only the roots that import it may load it. */
	readonly hasEffects: boolean;
}

interface Chunk {
	readonly ids: string[];
	/** A bit for each root that loads this chunk. */
	readonly loaders: Int32Array;
	readonly imports: Set<Chunk>;
	sizeBytes: number;
	hasEffects: boolean;
}

/**
 * Returns the bundler's option for {@link planChunks}.
 * @param entries absolute paths
 * @param awaited absolute paths of the modules whose loading a user often waits for
 */
export function mergeSmallChunks(entries: readonly string[], awaited: readonly string[]): CodeSplittingGroup {
	let names: ReadonlyMap<string, string> | undefined;
	return {
		debugName: "merged",
		includeDependenciesRecursively: false,
		name(id, graph) {
			names ??= nameChunks(graph, entries, awaited);
			return names.get(id) ?? null;
		},
	};
}

function nameChunks(graph: ChunkingContext, entries: readonly string[], awaited: readonly string[]) {
	const modules = new Map<string, SourceModule>();
	const roots = new Set(entries);
	const found = new Set(entries);
	const readCode = (id: string) => graph.getModuleInfo(id)?.code ?? "";
	for (const id of found) {
		const info = graph.getModuleInfo(id);
		const code = info?.code ?? "";
		const imports = (info?.importedIds ?? []).flatMap((next) => followReexports(id, next, readCode));
		const hasEffects = entries.includes(id) || imports.some(isPackage) || TOP_LEVEL_AWAIT.test(code);
		modules.set(id, { sizeBytes: code.length, imports: imports.filter(isBundled), hasEffects });

		const later = (info?.dynamicallyImportedIds ?? []).filter(isBundled);
		for (const next of later) roots.add(next);
		for (const next of [...modules.get(id)!.imports, ...later]) found.add(next);
	}
	const missing = awaited.find((id) => !roots.has(id));
	if (missing !== undefined) throw new Error(`${missing} is neither an entry nor imported dynamically.`);

	const weighted = [...awaited.flatMap((id) => new Array<string>(AWAITED_WEIGHT).fill(id)), ...roots];
	return new Map(
		planChunks(modules, weighted).flatMap((ids, index) => {
			// An entry and the modules that only it needs stay in the entry's own file.
			if (ids.some((id) => entries.includes(id) && graph.getModuleInfo(id)?.importers.length === 0))
				return [];
			return ids.map((id) => [id, `${basename(ids[0]!).replace(/\W.*/, "")}${index}`] as const);
		}),
	);
}

const isBundled = (id: string) => isAbsolute(id);
const isPackage = (id: string) => !isBundled(id) && !isBuiltin(id) && !id.startsWith("\0");

/**
 * Groups modules by the roots that import them. Then merges two groups whenever the files that this saves cost the
 * roots more than the code that they load in vain. A group's imports always have at least its own loaders, and groups
 * with the same loaders are one, so no files import each other in a cycle.
 * @param roots the modules that are loaded by name; one that is repeated counts more
 * @returns the modules of each file
 */
export function planChunks(modules: ReadonlyMap<string, SourceModule>, roots: readonly string[]): string[][] {
	const chunks = new Set(splitByLoaders(modules, roots).sort((a, b) => a.sizeBytes - b.sizeBytes));
	for (let before = 0; before !== chunks.size;) {
		before = chunks.size;
		for (const chunk of chunks) {
			const partner = findPartner(chunk, chunks);
			if (partner === undefined) continue;

			absorb(partner, chunk, chunks);
			for (const twin of chunks)
				if (twin !== partner && twin.loaders.every((word, at) => word === partner.loaders[at]))
					absorb(partner, twin, chunks);
		}
	}
	return [...chunks].map(({ ids }) => ids);
}

function splitByLoaders(modules: ReadonlyMap<string, SourceModule>, roots: readonly string[]): Chunk[] {
	const words = Math.ceil(roots.length / 32);
	const loadersOf = new Map([...modules.keys()].map((id) => [id, new Int32Array(words)]));
	for (const [root, bits] of Map.groupBy(roots.keys(), (bit) => roots[bit]!)) {
		const needed = new Set([root]);
		for (const id of needed) {
			const loaders = loadersOf.get(id)!;
			for (const bit of bits) loaders[bit >> 5]! |= 1 << bit;
			for (const next of modules.get(id)!.imports) needed.add(next);
		}
	}

	const chunks = [...Map.groupBy(modules.keys(), (id) => loadersOf.get(id)!.join()).values()].map(
		(ids): Chunk => ({
			ids,
			loaders: loadersOf.get(ids[0]!)!,
			imports: new Set(),
			sizeBytes: ids.reduce((sum, id) => sum + modules.get(id)!.sizeBytes, 0),
			hasEffects: ids.some((id) => modules.get(id)!.hasEffects),
		}),
	);
	const chunkOf = new Map(chunks.flatMap((chunk) => chunk.ids.map((id) => [id, chunk] as const)));
	for (const [id, { imports }] of modules)
		for (const next of imports) chunkOf.get(id)!.imports.add(chunkOf.get(next)!);
	return chunks;
}

/** Returns the chunk whose merger with `chunk` saves most, if any saves something. */
function findPartner(chunk: Chunk, chunks: Iterable<Chunk>): Chunk | undefined {
	let best: Chunk | undefined;
	let bestSavedBytes = 0;
	const own = countShared(chunk, chunk);
	for (const other of chunks) {
		const shared = countShared(chunk, other);
		const ownSavedBytes = shared * FILE_COST_BYTES - (own - shared) * other.sizeBytes;
		if (other === chunk || ownSavedBytes <= bestSavedBytes) continue;

		const savedBytes = ownSavedBytes - (countShared(other, other) - shared) * chunk.sizeBytes;
		if (savedBytes <= bestSavedBytes || !mayJoin(chunk, other) || !mayJoin(other, chunk)) continue;
		best = other;
		bestSavedBytes = savedBytes;
	}
	return best;
}

/** Whether the loaders of `other` can load `chunk` without any effect or further file. */
function mayJoin(chunk: Chunk, other: Chunk): boolean {
	const isLoaded = ({ loaders }: Chunk) => other.loaders.every((word, at) => (word & ~loaders[at]!) === 0);
	if (chunk.hasEffects) return isLoaded(chunk);
	return [...chunk.imports.values()].every((imported) => imported === chunk || isLoaded(imported));
}

function absorb(into: Chunk, chunk: Chunk, chunks: Set<Chunk>): void {
	chunks.delete(chunk);
	into.ids.push(...chunk.ids);
	into.sizeBytes += chunk.sizeBytes;
	into.hasEffects ||= chunk.hasEffects;
	for (const [at, word] of chunk.loaders.entries()) into.loaders[at]! |= word;
	for (const imported of chunk.imports) into.imports.add(imported);
	for (const { imports } of chunks) if (imports.delete(chunk)) imports.add(into);
}

/** Counts the roots that load both chunks. */
function countShared(a: Chunk, b: Chunk): number {
	let count = 0;
	for (let at = 0; at < a.loaders.length; at++) {
		let word = a.loaders[at]! & b.loaders[at]!;
		word -= (word >>> 1) & 0x55555555;
		word = (word & 0x33333333) + ((word >>> 2) & 0x33333333);
		count += Math.imul((word + (word >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
	}
	return count;
}
