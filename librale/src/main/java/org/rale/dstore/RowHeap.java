package org.rale.dstore;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The rows of the table, each with a number that stays the same while its key exists.
 *
 * <p>Both indexes, {@link HashIndex} and {@link KeyIndex}, hold these numbers. So overwriting a
 * value changes one reference here and neither index, and an image is written in the order of the
 * keys without look-ups. PostgreSQL has a heap and indexes in the same way, and calls an update
 * that leaves the indexes alone HOT.
 *
 * <p>Rows are stored in pages. {@link #freeze} copies only the array of pages, which has 16 KB with
 * a million rows. After that, each page of one kilobyte is copied before it is next modified. A
 * page without rows takes no memory; one with a single row takes the whole kilobyte.
 *
 * <p>A new row may take the number of a deleted one, so the numbers depend on the history of this
 * node. Nothing that leaves the node may depend on them.
 */
final class RowHeap {
  static final int PAGE_ROWS = 1 << RowHeap.PAGE_BITS;

  /** Means "no row" in place of a row number. */
  static final int NONE = -1;

  private static final int PAGE_BITS = 8;
  private static final @Nullable Row[] NO_PAGE = {};

  private @Nullable Row[][] pages = {};
  private int pageCount;
  private int size;

  /** For each page, whether it may be modified, because no frozen image shares it. */
  private boolean[] unshared = {};

  /** For each page, how many rows it has. */
  private short[] rows = {};

  /** For each page, a position below which none is free. */
  private short[] searchFrom = {};

  /** The pages that have room, without duplicates. The last one gets the next row. */
  private int[] withRoom = {};

  private int withRoomCount;

  int size() {
    return size;
  }

  /** Returns for how many rows memory is allocated. */
  long capacity() {
    return Arrays.stream(pages, 0, pageCount).mapToLong(page -> page.length).sum();
  }

  /**
   * Adds a row and returns its number. In a new heap, the first rows get the numbers 0, 1, 2 and so
   * on.
   */
  int add(Row row) {
    if (withRoomCount == 0) {
      addPage();
    }
    int page = withRoom[withRoomCount - 1];
    @Nullable Row[] places = writable(page);
    int place = searchFrom[page];
    while (places[place] != null) {
      place++;
    }
    places[place] = row;
    searchFrom[page] = (short) (place + 1);
    size++;
    if (++rows[page] == PAGE_ROWS) {
      withRoomCount--;
    }
    return page << PAGE_BITS | place;
  }

  /** Returns the row with this number, which must exist. */
  Row get(int number) {
    return present(pages, number);
  }

  void set(int number, Row row) {
    present(pages, number);
    writable(page(number))[place(number)] = row;
  }

  void remove(int number) {
    present(pages, number);
    int page = page(number);
    int place = place(number);
    if (rows[page] == PAGE_ROWS) {
      withRoom[withRoomCount++] = page;
    }
    rows[page]--;
    if (rows[page] == 0) {
      pages[page] = NO_PAGE;
    } else {
      writable(page)[place] = null;
    }
    searchFrom[page] = (short) Math.min(searchFrom[page], place);
    size--;
  }

  /** Returns an image of the heap that later changes don't affect. */
  Frozen freeze() {
    unshared = new boolean[pages.length];
    return new Frozen(Arrays.copyOf(pages, pageCount));
  }

  /** An image of the heap. Its pages are never modified again. */
  static final class Frozen {
    private final @Nullable Row[][] pages;

    private Frozen(@Nullable Row[][] pages) {
      this.pages = pages;
    }

    Row get(int number) {
      return present(pages, number);
    }
  }

  private static int page(int number) {
    return number >>> PAGE_BITS;
  }

  private static int place(int number) {
    return number & (PAGE_ROWS - 1);
  }

  @SuppressWarnings("ReferenceEquality") // NO_PAGE is a marker.
  private static Row present(@Nullable Row[][] pages, int number) {
    @Nullable Row[] places = pages[page(number)];
    Row row = places == NO_PAGE ? null : places[place(number)];
    if (row == null) {
      throw new IllegalStateException("no row has number " + number);
    }
    return row;
  }

  private void addPage() {
    if (pageCount == pages.length) {
      int capacity = 2 * pageCount + 16;
      pages = Arrays.copyOf(pages, capacity);
      unshared = Arrays.copyOf(unshared, capacity);
      rows = Arrays.copyOf(rows, capacity);
      searchFrom = Arrays.copyOf(searchFrom, capacity);
      withRoom = Arrays.copyOf(withRoom, capacity);
    }
    pages[pageCount] = NO_PAGE;
    withRoom[withRoomCount++] = pageCount++;
  }

  /** Returns the page for modification, and copies it first if a frozen image shares it. */
  @SuppressWarnings("ReferenceEquality") // NO_PAGE is a marker.
  private @Nullable Row[] writable(int page) {
    if (pages[page] == NO_PAGE) {
      pages[page] = new Row[PAGE_ROWS];
    } else if (!unshared[page]) {
      pages[page] = pages[page].clone();
    }
    unshared[page] = true;
    return pages[page];
  }
}
