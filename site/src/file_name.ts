/** Return the name of a file without its folders. */
export const fileName = (path: string): string => path.split("/").pop()!;
