/** Takes the place of node/workers/collectGarbage.ts. A simulated worker would collect the heap of all nodes. */
export function collectGarbageIfLarge(): void {}
export function collectYoungGarbage(): void {}
