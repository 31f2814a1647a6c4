module example.com/quorate-tests

go 1.27
